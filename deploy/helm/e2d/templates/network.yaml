{{- $cluster := include "e2d.cluster" . | fromJson }}
{{- $client := dict "name" "client" "port" 2379 "targetPort" "client" }}
{{- $metadata := include "e2d.metadata" (list . $cluster.name) | fromJson }}
{{- with .Values.service.annotations }}
  {{- $metadata = set $metadata "annotations" . }}
{{- end -}}

apiVersion: v1
kind: Service
metadata: {{ toJson $metadata }}
spec: {{ mergeOverwrite (dict "ports" (list $client)) (.Values.service.spec | default dict) (dict "selector" $cluster.selector) | toJson }}
---
apiVersion: v1
kind: Service
metadata: {{ include "e2d.metadata" (list . (printf "%s-headless" $cluster.name)) }}
spec:
  clusterIP: None
  # Members must resolve each other before any is ready.
  publishNotReadyAddresses: true
  selector: {{ toJson $cluster.selector }}
  ports:
    - {{ toJson $client }}
    - {name: peer, port: 2380, targetPort: peer}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{ include "e2d.metadata" (list . $cluster.name) }}
spec:
  podSelector:
    matchLabels: {{ toJson $cluster.selector }}
  policyTypes: [Ingress]
  ingress:
    # etcd, the probes and gossip, from this release's members and Jobs.
    - from:
        - podSelector:
            matchLabels: {{ toJson $cluster.labels }}
      ports: [{port: 2379}, {port: 2380}, {port: 7979}, {port: 7980}, {port: 7980, protocol: UDP}]
    - ports: [{port: 2379}]
      {{- with .Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
    {{- if .Values.metrics.enabled }}
    - ports: [{port: 7982}]
      {{- with .Values.networkPolicy.monitoring }}
      from: {{ toJson . }}
      {{- end }}
    {{- end }}
{{- end }}
