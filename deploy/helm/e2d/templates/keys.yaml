{{- /* A Job creates the keys, so they survive every render, upgrade and uninstall. The Pods wait for its Secrets. */}}
{{- $cluster := include "e2d.cluster" . | fromJson }}
{{- $account := printf "%s-keys" $cluster.name }}

{{- $command := list "pki" "kube-secrets" $cluster.name }}
{{- $renew := append $command (printf "--hosts=%s" (join "," $cluster.hosts)) }}
{{- $secrets := list }}
{{- if $cluster.issuesCertificates }}
  {{- $command = $renew }}
  {{- $secrets = list "ca" "tls" "client" }}
{{- end }}
{{- if not .Values.gossipSecret }}
  {{- $command = append $command "--gossip-key" }}
  {{- $secrets = concat $secrets (list "gossip" "gossip-created") }}
{{- end }}

{{- if $secrets }}
{{- $pod := dict "serviceAccountName" $account -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{ include "e2d.metadata" (list . $account) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ include "e2d.metadata" (list . $account) }}
rules:
  # RBAC cannot limit `create` to names.
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, update]
    resourceNames:
      {{- range $secrets }}
      - {{ $cluster.name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ include "e2d.metadata" (list . $account) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ toJson .Release.Namespace }}}
---
{{- $template := include "e2d.jobTemplate" (dict "root" . "component" "keys" "pod" $pod "container" (dict "args" $command)) }}
{{- include "e2d.job" (list . "keys" $template) }}
{{- if $cluster.issuesCertificates }}
---
apiVersion: batch/v1
kind: CronJob
metadata: {{ include "e2d.metadata" (list . (printf "%s-renew" (trunc 46 $cluster.name))) }}
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      template: {{ include "e2d.jobTemplate" (dict "root" . "component" "renew" "pod" $pod "container" (dict "args" $renew)) }}
{{- end }}
{{- end }}
