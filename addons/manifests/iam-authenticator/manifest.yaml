apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: iamidentitymappings.iamauthenticator.k8s.aws
spec:
  group: iamauthenticator.k8s.aws
  scope: Cluster
  names: {kind: IAMIdentityMapping, plural: iamidentitymappings}
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            required: [arn, username]
            properties:
              arn: {type: string}
              username: {type: string}
              groups: {type: array, items: {type: string}}
          status:
            type: object
            properties:
              canonicalARN: {type: string}
              userID: {type: string}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: aws-auth
  namespace: kube-system
data:
  mapRoles: "${iam.map_roles}"
---
# roleRef is immutable, so the name includes the role.
$each: "${iam.bindings}"
apiVersion: rbac.authorization.k8s.io/v1
kind: "${item.kind}"
metadata:
  name: "${item.group}:${item.role}"
  namespace: "${item.namespace}"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "${item.role}"}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "${item.group}"}
