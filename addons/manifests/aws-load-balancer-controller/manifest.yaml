apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: targetgroupbindings.elbv2.k8s.aws
spec:
  group: elbv2.k8s.aws
  scope: Namespaced
  names: {kind: TargetGroupBinding, plural: targetgroupbindings}
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Service, type: string, jsonPath: .spec.serviceRef.name}
    - {name: Target group, type: string, jsonPath: .spec.targetGroupARN}
    schema:
      openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
# Unused, but the controller does not start without it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ingressclassparams.elbv2.k8s.aws
spec:
  group: elbv2.k8s.aws
  scope: Cluster
  names: {kind: IngressClassParams, plural: ingressclassparams}
  versions:
  - name: v1beta1
    served: true
    storage: true
    schema:
      openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aws-load-balancer-controller
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aws-load-balancer-controller
rules:
- apiGroups: [""]
  resources: [endpoints, namespaces, nodes, pods, services]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [pods/status, services, services/status]
  verbs: [patch, update]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, watch]
- apiGroups: [elbv2.k8s.aws]
  resources: [targetgroupbindings]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [elbv2.k8s.aws]
  resources: [targetgroupbindings/status]
  verbs: [patch, update]
# The controller always watches Ingresses, but they are Traefik's.
- apiGroups: [networking.k8s.io]
  resources: [ingresses, ingressclasses]
  verbs: [get, list, watch]
- apiGroups: [elbv2.k8s.aws]
  resources: [ingressclassparams]
  verbs: [get, list, watch]
- apiGroups: ["", events.k8s.io]
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: aws-load-balancer-controller
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: aws-load-balancer-controller}
subjects:
- {kind: ServiceAccount, name: aws-load-balancer-controller, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aws-load-balancer-controller
  namespace: kube-system
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [aws-load-balancer-controller-leader]
  verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: aws-load-balancer-controller
  namespace: kube-system
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: aws-load-balancer-controller}
subjects:
- {kind: ServiceAccount, name: aws-load-balancer-controller, namespace: kube-system}
---
# The node controller annotates Services with these subnets, and deletes the bindings of deleted target groups.
apiVersion: v1
kind: ConfigMap
metadata:
  name: load-balancer-services
  namespace: kube-system
data:
  vpc: "${balancers.vpc}"
  internal: "${balancers.internal_subnets}"
  internet-facing: "${balancers.public_subnets}"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: control-plane:load-balancer-services
rules:
- apiGroups: [""]
  resources: [services]
  verbs: [list, patch]
- apiGroups: [elbv2.k8s.aws]
  resources: [targetgroupbindings]
  verbs: [list, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: control-plane:load-balancer-services
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "control-plane:load-balancer-services"}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: cloud-lifecycle-controller}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: load-balancer-services.control-plane.e2d
spec:
  matchConstraints:
    resourceRules:
    - {operations: [CREATE, UPDATE], apiGroups: [""], apiVersions: [v1], resources: [services]}
  matchConditions:
  - name: is-load-balancer
    expression: object.spec.type == 'LoadBalancer' && !has(object.metadata.deletionTimestamp)
  variables:
  - {name: prefix, expression: "'service.beta.kubernetes.io/aws-load-balancer-'"}
  - {name: annotations, expression: "object.metadata.?annotations.orValue({})"}
  - name: isPublic
    expression: >-
      variables.annotations[?(variables.prefix + 'scheme')].orValue(
      variables.annotations[?(variables.prefix + 'internal')].orValue('') == 'false' ? 'internet-facing' : '')
      == 'internet-facing'
  validations:
  # The controller would create a public load balancer that nobody can reach.
  - message: >-
      an internet-facing load balancer cannot use the private subnets of an internal one; remove the annotation
      service.beta.kubernetes.io/aws-load-balancer-subnets in the same change
    expression: >-
      !variables.isPublic || '${balancers.internal_subnets}' == '${balancers.public_subnets}' ||
      variables.annotations[?(variables.prefix + 'subnets')] != optional.of('${balancers.internal_subnets}')
  - message: >-
      the load balancer would stay public without the annotation service.beta.kubernetes.io/aws-load-balancer-scheme;
      set it to internal instead
    expression: >-
      oldObject == null || oldObject.spec.type != 'LoadBalancer' ||
      ['scheme', 'internal'].exists(key, (variables.prefix + key) in variables.annotations) ||
      oldObject.metadata.?annotations[?(variables.prefix + 'scheme')].orValue('') != 'internet-facing'
  # `kubectl replace` drops the annotations that the node controller has added.
  - message: >-
      this change would delete the Service's load balancer; keep the annotation
      service.beta.kubernetes.io/aws-load-balancer-type, or change the Service's type
    expression: >-
      oldObject == null || has(object.spec.loadBalancerClass) || (variables.prefix + 'type') in variables.annotations ||
      !('service.k8s.aws/resources' in oldObject.metadata.?finalizers.orValue([]))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: load-balancer-services.control-plane.e2d
spec:
  policyName: load-balancer-services.control-plane.e2d
  validationActions: [Deny]
---
$if: "${tls.certificate}"
apiVersion: v1
kind: Secret
metadata:
  name: aws-load-balancer-controller-tls
  namespace: kube-system
type: kubernetes.io/tls
data: {tls.crt: "${tls.certificate}", tls.key: "${tls.key}"}
---
apiVersion: v1
kind: Service
metadata:
  name: aws-load-balancer-controller
  namespace: kube-system
spec:
  selector: {k8s-app: aws-load-balancer-controller}
  ports:
  - {name: https, port: 443, targetPort: https, protocol: TCP}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aws-load-balancer-controller
  namespace: kube-system
spec:
  replicas: 2
  selector:
    matchLabels: {k8s-app: aws-load-balancer-controller}
  template:
    metadata:
      labels: {k8s-app: aws-load-balancer-controller}
      annotations:
        iam.amazonaws.com/role: "${pod_role.aws-load-balancer-controller}"
    spec:
      serviceAccountName: aws-load-balancer-controller
      priorityClassName: system-cluster-critical
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {k8s-app: aws-load-balancer-controller}
      nodeSelector: {kubernetes.io/os: linux, node-role.kubernetes.io/control-plane: ""}
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: node-role.kubernetes.io/master, operator: Exists, effect: NoSchedule}
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
      containers:
      - name: controller
        image: "${image.aws-load-balancer-controller}"
        args:
        - --cluster-name=${balancers.owner}
        # Pods cannot read these two from the instance metadata.
        - --aws-region=${aws.region}
        - --aws-vpc-id=${balancers.vpc}
        - --default-load-balancer-scheme=internal
        - --default-tags=${balancers.tags}
        # Without role tags on the subnets, wait for the node controller's annotation instead of guessing.
        - --feature-gates=SubnetDiscoveryByReachability=false,SubnetsClusterTagCheck=false
        - --feature-gates=ServiceTypeLoadBalancerOnly=true,LBCapacityReservation=false
        - --feature-gates=NLBGatewayAPI=false,ALBGatewayAPI=false
        - --enable-shield=false
        - --enable-waf=false
        - --enable-wafv2=false
        # The default of 17 minutes would outlast a roll's timeout.
        - --targetgroupbinding-max-exponential-backoff-delay=1m
        - --webhook-cert-dir=/tls
        env:
        - {name: AWS_REGION, value: "${aws.region}"}
        - {name: AWS_ROLE_ARN, value: "${role_arn.aws-load-balancer-controller}", $if: "${web_identity}"}
        - {name: AWS_WEB_IDENTITY_TOKEN_FILE, value: "${web_identity.file}", $if: "${web_identity}"}
        - {name: AWS_STS_REGIONAL_ENDPOINTS, value: regional, $if: "${web_identity}"}
        ports:
        - {name: https, containerPort: 9443, protocol: TCP}
        - {name: metrics, containerPort: 8080, protocol: TCP}
        - {name: health, containerPort: 61779, protocol: TCP}
        livenessProbe:
          httpGet: {path: /healthz, port: health}
          initialDelaySeconds: 30
          timeoutSeconds: 5
          failureThreshold: 5
        readinessProbe:
          httpGet: {path: /readyz, port: health}
          periodSeconds: 5
          timeoutSeconds: 5
        resources:
          requests: {cpu: 50m, memory: 128Mi}
        securityContext: "${security.restricted}"
        volumeMounts:
        - {name: tls, mountPath: /tls, readOnly: true}
        - {$if: "${web_identity}", $value: "${web_identity.mount}"}
      volumes:
      - {name: tls, secret: {secretName: aws-load-balancer-controller-tls}}
      - {$if: "${web_identity}", $value: "${web_identity.volume}"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: aws-load-balancer-controller
webhooks:
# Sets `loadBalancerClass`. The node controller hands over the Services that this webhook has missed.
- name: mservice.elbv2.k8s.aws
  clientConfig:
    service: {name: aws-load-balancer-controller, namespace: kube-system, path: /mutate-v1-service, port: 443}
    caBundle: "${tls.certificate}"
  rules:
  - {operations: [CREATE, UPDATE], apiGroups: [""], apiVersions: [v1], resources: [services]}
  matchConditions:
  - name: is-load-balancer-without-class
    expression: object.spec.type == 'LoadBalancer' && !has(object.spec.loadBalancerClass)
  failurePolicy: Ignore
  timeoutSeconds: 5
  sideEffects: None
  admissionReviewVersions: [v1]
# Adds readiness gates for IP targets, in the namespaces that ask for them.
- name: mpod.elbv2.k8s.aws
  clientConfig:
    service: {name: aws-load-balancer-controller, namespace: kube-system, path: /mutate-v1-pod, port: 443}
    caBundle: "${tls.certificate}"
  rules:
  - {operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}
  namespaceSelector:
    matchLabels: {elbv2.k8s.aws/pod-readiness-gate-inject: enabled}
  failurePolicy: Ignore
  timeoutSeconds: 5
  sideEffects: None
  admissionReviewVersions: [v1]
