{{- include "e2d.checkValues" .Values }}
{{- $cluster := include "e2d.cluster" . | fromJson }}
{{- include "e2d.checkName" . }}
{{- include "e2d.checkUpgrade" . }}
{{- $fixed := include "e2d.fixedSettings" . | fromJson }}
{{- $defaults := include "e2d.defaults" . | fromJson }}
{{- $secrets := include "e2d.secrets" (list . "gossip" "tls" "auth" "backup" "env") | fromJson }}

{{- /* The pool also separates a cloned namespace, which has the same keys. */}}
{{- $env := merge (include "e2d.etcdctlTls" . | fromJson) (dict
  "E2D_REQUIRED_CLUSTER_SIZE" (get $fixed "e2d/size")
  "E2D_BOOTSTRAP_ADDRS" $cluster.domain
  "E2D_GOSSIP_POOL" (printf "%s/%s" .Release.Namespace $cluster.name)
  "E2D_GOSSIP_KEY_FILE" "/etc/e2d/gossip/gossip.key"
  "E2D_ENV_DIRS" (.Values.envSecret | empty | ternary "/etc/e2d/settings" "/etc/e2d/env:/etc/e2d/settings")
  "E2D_PROBE_ADDR" ":7979"
) }}
{{- if .Values.tls.enabled }}
  {{- $env = merge $env (dict
    "E2D_CA_CERT" $env.ETCDCTL_CACERT
    "E2D_SERVER_CERT" $env.ETCDCTL_CERT
    "E2D_SERVER_KEY" $env.ETCDCTL_KEY
    "E2D_PEER_CERT" $env.ETCDCTL_CERT
    "E2D_PEER_KEY" $env.ETCDCTL_KEY
  ) }}
{{- end }}
{{- /* With TLS, this only allows plain HTTP for the metrics. */}}
{{- if or .Values.metrics.enabled (not .Values.tls.enabled) }}
  {{- $env = set $env "E2D_INSECURE" "true" }}
{{- end }}
{{- if .Values.metrics.enabled }}
  {{- $env = set $env "E2D_METRICS_ADDR" "0.0.0.0:7982" }}
{{- end }}
{{- if .Values.auth.secret }}
  {{- $previous := empty .Values.auth.previousKey | ternary "" ",/etc/e2d/auth/previous" }}
  {{- $env = set $env "E2D_ETCD_PASSWORD_FILE" (print "/etc/e2d/auth/password" $previous) }}
{{- end }}
{{- if .Values.keySecret }}
  {{- $env = set $env "E2D_SNAPSHOT_KEY_FILE" "/etc/e2d/backup/backup.key" }}
{{- end }}
{{- /* `env` would override the ConfigMap. */}}
{{- $settings := include "e2d.settings" . | fromJson }}
{{- range keys $settings }}
  {{- $env = unset $env . }}
{{- end }}
{{- $annotations := merge (dict "e2d/settings" (toJson $settings | sha256sum)) (.Values.podAnnotations | default dict) }}

{{- $members := dict "matchLabels" $cluster.selector }}
{{- $onOtherNodes := dict "labelSelector" $members "topologyKey" "kubernetes.io/hostname" }}
{{- $antiAffinity := eq .Values.podAntiAffinity "hard" | ternary
  (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $onOtherNodes))
  (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $onOtherNodes)))
}}
{{- $affinity := .Values.affinity | default dict | deepCopy }}
{{- $affinity = set $affinity "podAntiAffinity" ($affinity.podAntiAffinity | default $antiAffinity) }}
{{- $zones := dict "maxSkew" 1 "topologyKey" "topology.kubernetes.io/zone" "whenUnsatisfiable" "ScheduleAnyway" "labelSelector" $members -}}

apiVersion: v1
kind: ConfigMap
metadata: {{ include "e2d.metadata" (list . (printf "%s-settings" $cluster.name)) }}
data: {{ toJson $settings }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{ include "e2d.metadata" (list . $cluster.name) }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $cluster.name }}-headless
  # No member is ready before a majority has started.
  podManagementPolicy: Parallel
  # No minReadySeconds: in an update, Kubernetes 1.37 deletes all the Pods that have been ready for less, at once.
  selector: {{ toJson $members }}
  template:
    metadata:
      labels: {{ merge (dict) $cluster.selector (.Values.podLabels | default dict) | toJson }}
      annotations: {{ toJson $annotations }}
    spec:
      {{- toYaml $defaults.pod | nindent 6 }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ toJson . }}
      {{- end }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 120 | int }}
      affinity: {{ toJson $affinity }}
      topologySpreadConstraints: {{ .Values.topologySpreadConstraints | default (list $zones) | toJson }}
      containers:
        - name: e2d
          {{- toYaml $defaults.container | nindent 10 }}
          args: [run]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: E2D_HOST
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- $service := .Values.service.spec | default dict }}
            {{- if or $service.ipFamilyPolicy $service.ipFamilies }}
            - name: E2D_CLIENT_IPS
              valueFrom: {fieldRef: {fieldPath: status.podIPs}}
            {{- end }}
            - name: E2D_ADVERTISE_HOST
              value: $(POD_NAME).{{ $cluster.domain }}
            {{- /* Other certificates may lack 127.0.0.1. With this variable, etcdctl refuses --endpoints. */}}
            {{- if and (or .Values.tls.secret .Values.tls.issuerRef) (not (hasKey $settings "ETCDCTL_ENDPOINTS")) }}
            - name: ETCDCTL_ENDPOINTS
              value: https://$(E2D_ADVERTISE_HOST):2379
            {{- end }}
            {{- /* The kubelet expands $(NAME) in a value, and reads $$ as $. */}}
            {{- range $name, $value := $env }}
            - name: {{ toJson $name }}
              value: {{ $value | replace "$" "$$" | toJson }}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          # The kubelet reads these at each start of the container, so an outdated Pod can take a correction.
          envFrom:
            {{- with .Values.envSecret }}
            - secretRef: {name: {{ toJson . }}}
            {{- end }}
            - configMapRef: {name: {{ $cluster.name }}-settings}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: probes, containerPort: 7979}
            {{- if .Values.metrics.enabled }}
            - {name: metrics, containerPort: 7982}
            {{- end }}
          # When a cluster has grown, this Pod's turn can come before `e2d resize` has returned in it.
          # A peer that has just moved may be reachable only for some members, so quorum still needs this one.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    for _ in 1 2 3 4 5 6; do ! ps -o args | grep -q '^e2d resize' || sleep 5; done
                    case $E2D_HOST in *:*) host=[$E2D_HOST] ;; *) host=$E2D_HOST ;; esac
                    stable=$(wget -q -Y off -T 2 -O - "http://$host:7979/peers-stable-seconds") || exit 0
                    left=$(({{ int .Values.dnsCacheSeconds }} - stable))
                    [ "$left" -le 0 ] || sleep "$left"
          readinessProbe:
            httpGet: {port: probes, path: /readyz}
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {port: probes, path: /healthz}
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ .Values.resources | default dict | toJson }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: e2d-settings, mountPath: /etc/e2d/settings, readOnly: true}
            {{- range concat $secrets.mounts (.Values.extraVolumeMounts | default list) }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: e2d-settings, configMap: {name: {{ $cluster.name }}-settings}}
        {{- range concat $secrets.volumes (.Values.extraVolumes | default list) }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        annotations: {{ toJson $fixed }}
      spec:
        accessModes: [{{ .Values.persistence.accessMode }}]
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ toJson . }}
        {{- end }}
        resources:
          requests: {storage: {{ toJson .Values.persistence.size }}}
{{- if .Values.disruptionBudget }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{ include "e2d.metadata" (list . $cluster.name) }}
spec:
  maxUnavailable: 1
  selector: {{ toJson $members }}
{{- end }}
