{{- $labels := dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name }}

{{- $env := dict
  "E2D_SNAPSHOT_URL" (required "the agent needs a backup store; add: --set snapshotUrl=s3://BUCKET/PREFIX/" .Values.snapshotUrl)
  "E2D_ENDPOINTS" .Values.etcd.endpoints
  "E2D_CACERT" .Values.etcd.cacert
  "E2D_CERT" .Values.etcd.cert
  "E2D_KEY" .Values.etcd.key
  "E2D_DATA_DIR" .Values.dataDir
  "E2D_ALLOW_WRITES" (toString .Values.allowWrites)
  "E2D_PROBE_ADDR" (printf "127.0.0.1:%d" (int .Values.probePort))
}}
{{- if .Values.keySecret }}
  {{- $env = set $env "E2D_SNAPSHOT_KEY_FILE" "/etc/e2d/backup.key" }}
{{- end }}
{{- if int .Values.metricsPort }}
  {{- $env = set $env "E2D_METRICS_ADDR" (printf "0.0.0.0:%d" (int .Values.metricsPort)) }}
{{- end }}
{{- $env = mergeOverwrite $env .Values.env -}}

apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ toJson .Release.Name }}
  namespace: {{ toJson .Release.Namespace }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ toJson $labels }}
    spec:
      # A running agent needs neither the Pod network, cluster DNS nor the Kubernetes API.
      hostNetwork: true
      dnsPolicy: Default
      automountServiceAccountToken: false
      # A Service named e2d would set E2D_* variables.
      enableServiceLinks: false
      # A graceful stop uploads the last writes.
      terminationGracePeriodSeconds: 60
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      priorityClassName: {{ toJson .Values.priorityClassName }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      containers:
        - name: agent
          image: {{ toJson .Values.image }}
          args: [agent]
          env:
            - name: E2D_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            {{- /* The kubelet expands $(NAME) in a value, and reads $$ as $. */}}
            {{- range $name, $value := $env }}
            - name: {{ toJson $name }}
              value: {{ $value | replace "$" "$$" | toJson }}
            {{- end }}
          {{- with .Values.envSecret }}
          envFrom:
            - secretRef: {name: {{ toJson . }}}
          {{- end }}
          {{- with int .Values.metricsPort }}
          ports:
            - {name: metrics, containerPort: {{ . }}}
          {{- end }}
          readinessProbe:
            httpGet: {host: 127.0.0.1, port: {{ int .Values.probePort }}, path: /readyz}
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: {{ int .Values.probePort }}, path: /healthz}
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson .Values.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            # Only root can read kubeadm's keys.
            runAsUser: 0
            runAsGroup: 0
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: data, mountPath: {{ toJson .Values.dataDir }}}
            {{- range $name, $path := pick .Values.etcd "cacert" "cert" "key" }}
            - {name: etcd-{{ $name }}, mountPath: {{ toJson $path }}, readOnly: true}
            {{- end }}
            {{- if .Values.keySecret }}
            - {name: master-key, mountPath: /etc/e2d, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: data
          hostPath: {path: {{ toJson .Values.dataDir }}, type: DirectoryOrCreate}
        # Single files, because their directory also has the CA's key. kubeadm renews them in place.
        {{- range $name, $path := pick .Values.etcd "cacert" "cert" "key" }}
        - name: etcd-{{ $name }}
          hostPath: {path: {{ toJson $path }}, type: File}
        {{- end }}
        {{- with .Values.keySecret }}
        - name: master-key
          secret: {secretName: {{ toJson . }}, defaultMode: 256} # 0400
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
