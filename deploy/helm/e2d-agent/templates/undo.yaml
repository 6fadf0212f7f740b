{{- $undo := include "e2d-agent.undo" . | fromJson }}
{{- if $undo.enabled }}
{{- $labels := dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name }}

{{- /* Every API server's certificate has the name `kubernetes`, but not the loopback address. */}}
{{- $cluster := dict "server" $undo.apiServer "tls-server-name" "kubernetes" "certificate-authority" "/etc/e2d-undo-api/ca.crt" }}
{{- $kubeconfig := dict
  "apiVersion" "v1"
  "kind" "Config"
  "clusters" (list (dict "name" "local" "cluster" $cluster))
  "users" (list (dict "name" "undo" "user" (dict "tokenFile" "/etc/e2d-undo-api/token")))
  "contexts" (list (dict "name" "local" "context" (dict "cluster" "local" "user" "undo")))
  "current-context" "local"
}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ toJson $undo.name }}
  namespace: {{ toJson .Release.Namespace }}
  labels: {{ toJson $labels }}
data:
  kubeconfig: {{ toJson $kubeconfig | toJson }}
{{- if not .Values.serviceAccountName }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ toJson $undo.serviceAccount }}
  namespace: {{ toJson .Release.Namespace }}
  labels: {{ toJson $labels }}
automountServiceAccountToken: false
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ printf "%s:%s" .Release.Namespace $undo.name | toJson }}
  labels: {{ toJson $labels }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects:
  - {kind: ServiceAccount, name: {{ toJson $undo.serviceAccount }}, namespace: {{ toJson .Release.Namespace }}}
{{- end }}
