{{- include "e2d-agent.checkName" . }}
{{- if hasKey .Values "snapshotURL" }}
  {{- fail "this chart spells snapshotURL `snapshotUrl`" }}
{{- end }}
{{- if regexMatch "[0-9]m$" (dig "limits" "memory" "" (.Values.resources | default dict) | toString) }}
  {{- fail "in resources.limits.memory, `m` means a thousandth of a byte; use Mi, as in 512Mi" }}
{{- end }}
{{- if kindIs "map" .Values.env }}
  {{- range $name, $value := .Values.env }}
    {{- if not (kindIs "string" $value) }}
      {{- fail (printf "env.%s must be text, so quote it or use --set-string; a duration needs a unit, as in 30m" $name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if or (kindIs "map" .Values.image) (not .Values.image) }}
  {{- fail "image is one string, and not an empty one; use: --set image=REPOSITORY:TAG" }}
{{- end }}
{{- $labels := dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name }}

{{- /* After `helm upgrade --reuse-values`, every value that chart 0.3.0 lacks is absent. */}}
{{- $placement := include "e2d-agent.placement" .Values | fromJson }}
{{- $security := include "e2d-agent.security" .Values | fromJson }}
{{- $undo := include "e2d-agent.undo" . | fromJson }}
{{- /* 0440 or 0400. e2d refuses a key that every user can read. */}}
{{- $secretMode := hasKey $security.pod "fsGroup" | ternary 288 256 }}

{{- /* The kubelet creates a host path for root, and does not apply fsGroup to it. */}}
{{- $dataVolume := .Values.dataVolume | default ($security.isRoot | ternary "hostPath" "emptyDir") }}
{{- $dataDir := .Values.dataDir }}
{{- if eq $dataVolume "emptyDir" }}
  {{- /* An emptyDir belongs to root and is open to all, so e2d creates a private directory in it. */}}
  {{- $dataDir = printf "%s/data" (clean $dataDir) }}
{{- end }}

{{- /* The value may be the key itself, so the error omits it. A schema's error would not. */}}
{{- range $name, $value := dict "keySecret" .Values.keySecret "envSecret" .Values.envSecret "etcd.tlsSecret" .Values.etcd.tlsSecret }}
  {{- /* Any other invalid name may be a placeholder that a post-renderer replaces. */}}
  {{- $text := $value | default "" }}
  {{- $isKey := and (regexMatch "^[A-Za-z0-9+/]{20,}=*$" $text) (regexMatch "[A-Z+/=]" $text) }}
  {{- if or $isKey (regexMatch "^[./~]" $text) }}
    {{- fail (printf "%s is the name of a Secret, not a key or a file; values.yaml names its entries, as in: kubectl create secret generic NAME --from-file=backup.key=FILE" $name) }}
  {{- end }}
{{- end }}

{{- /* The value may be the file's content, so the error omits it. */}}
{{- range $name, $path := pick .Values.etcd "cacert" "cert" "key" }}
  {{- if not (hasPrefix "/" $path) }}
    {{- fail (printf "etcd.%s is an absolute path on the nodes; for files on your own machine, put them into a Secret, and set etcd.tlsSecret" $name) }}
  {{- end }}
{{- end }}
{{- if not (regexMatch "^(/.+)?$" ($undo.encryptionConfig | default "")) }}
  {{- fail "undo.encryptionConfig is an absolute path on the nodes; for a file on your own machine, put it into a Secret, and set undo.encryptionSecret" }}
{{- end }}

{{- /* A node of an etcd without TLS may lack kubeadm's files, and then could not start the Pod. */}}
{{- $endpoints := include "e2d-agent.endpoints" .Values }}
{{- $mayBeOverridden := or (hasKey (.Values.env | default dict) "E2D_ENDPOINTS") .Values.extraEnv }}
{{- $isPlain := and (regexMatch "^(http://[^,]+,? *)+$" $endpoints) (not $mayBeOverridden) }}
{{- $hostFiles := $isPlain | ternary (dict) (pick .Values.etcd "cacert" "cert" "key") }}
{{- $tls := $hostFiles }}
{{- if .Values.etcd.tlsSecret }}
  {{- $hostFiles = dict }}
  {{- $tls = dict "cacert" "/etc/etcd-tls/ca.crt" "cert" "/etc/etcd-tls/tls.crt" "key" "/etc/etcd-tls/tls.key" }}
{{- end }}

{{- $env := dict
  "E2D_SNAPSHOT_URL" (required "the agent needs a backup store; add: --set snapshotUrl=s3://BUCKET/PREFIX/" .Values.snapshotUrl)
  "E2D_ENDPOINTS" $endpoints
  "E2D_DATA_DIR" $dataDir
  "E2D_ALLOW_WRITES" (or .Values.allowWrites $undo.enabled | default false | toString)
  "E2D_PROBE_ADDR" (printf "127.0.0.1:%d" (int .Values.probePort))
}}
{{- range $name, $path := $tls }}
  {{- $env = set $env (printf "E2D_%s" (upper $name)) $path }}
{{- end }}
{{- $isOverridden := hasKey (.Values.env | default dict) "E2D_SNAPSHOT_URL" }}
{{- if not (or (contains "://" .Values.snapshotUrl) $isOverridden .Values.extraEnv) }}
  {{- fail "snapshotUrl must be s3://BUCKET/PREFIX/, az://CONTAINER/PREFIX/, gs://BUCKET/PREFIX/ or file:///DIRECTORY/" }}
{{- end }}
{{- if .Values.keySecret }}
  {{- $env = set $env "E2D_SNAPSHOT_KEY_FILE" "/etc/e2d/backup.key" }}
{{- end }}
{{- if int .Values.metricsPort }}
  {{- $env = set $env "E2D_METRICS_ADDR" (printf "0.0.0.0:%d" (int .Values.metricsPort)) }}
{{- end }}
{{- $env = mergeOverwrite $env (.Values.env | default dict) }}

{{- $annotations := .Values.podAnnotations | default dict }}
{{- if $undo.enabled }}
  {{- $annotations = mergeOverwrite (dict "kubectl.kubernetes.io/default-container" "agent") $annotations }}
{{- end -}}

apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "e2d-agent.name" . | toJson }}
  namespace: {{ toJson .Release.Namespace }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{ toJson $labels }}
  {{- with .Values.updateStrategy }}
  updateStrategy: {{ toJson . }}
  {{- end }}
  template:
    metadata:
      labels: {{ mergeOverwrite (dict) (.Values.podLabels | default dict) $labels | toJson }}
      {{- with $annotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      # A running agent needs neither the Pod network, cluster DNS nor the Kubernetes API.
      hostNetwork: true
      dnsPolicy: {{ .Values.dnsPolicy | default "Default" }}
      {{- with $undo.enabled | default false | ternary $undo.serviceAccount .Values.serviceAccountName }}
      serviceAccountName: {{ toJson . }}
      {{- end }}
      automountServiceAccountToken: false
      # A Service named e2d would set E2D_* variables.
      enableServiceLinks: false
      # A graceful stop uploads the last writes.
      terminationGracePeriodSeconds: 60
      {{- with $placement.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with $placement.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      tolerations: {{ toJson .Values.tolerations }}
      priorityClassName: {{ toJson .Values.priorityClassName }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      {{- with $security.pod }}
      securityContext: {{ toJson . }}
      {{- end }}
      containers:
        - name: agent
          image: {{ toJson .Values.image }}
          {{- with .Values.imagePullPolicy }}
          imagePullPolicy: {{ toJson . }}
          {{- end }}
          args: [agent]
          {{- include "e2d-agent.environment" (dict "env" $env "values" .Values) | nindent 10 }}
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
          securityContext: {{ toJson $security.container }}
          volumeMounts:
            - {name: data, mountPath: {{ toJson .Values.dataDir }}}
            {{- range $name, $path := $hostFiles }}
            - {name: etcd-{{ $name }}, mountPath: {{ toJson $path }}, readOnly: true}
            {{- end }}
            {{- if .Values.etcd.tlsSecret }}
            - {name: etcd-tls, mountPath: /etc/etcd-tls, readOnly: true}
            {{- end }}
            {{- if .Values.keySecret }}
            - {name: master-key, mountPath: /etc/e2d, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- if $undo.enabled }}
        {{- /* It idles until `kubectl e2d` runs a command in it, whose memory does not count against the agent's. */}}
        - name: undo
          image: {{ toJson $undo.image }}
          {{- with .Values.imagePullPolicy }}
          imagePullPolicy: {{ toJson . }}
          {{- end }}
          command: [tini, -s, --, sleep, "2147483647"]
          {{- $undoEnv := mergeOverwrite (dict) $env (dict "KUBECONFIG" "/etc/e2d-undo-api/kubeconfig" "TMPDIR" "/var/lib/e2d-undo") }}
          {{- include "e2d-agent.environment" (dict "env" $undoEnv "values" .Values) | nindent 10 }}
          resources: {{ $undo.resources | default dict | toJson }}
          securityContext: {{ toJson $security.container }}
          volumeMounts:
            - {name: data, mountPath: {{ toJson .Values.dataDir }}}
            - {name: undo-scratch, mountPath: /var/lib/e2d-undo}
            - {name: undo-api, mountPath: /etc/e2d-undo-api, readOnly: true}
            {{- if $undo.encryptionConfig }}
            - {name: undo-encryption, mountPath: /etc/e2d-undo/encryption.yaml, readOnly: true}
            {{- else if $undo.encryptionSecret }}
            - {name: undo-encryption, mountPath: /etc/e2d-undo, readOnly: true}
            {{- end }}
            {{- if .Values.keySecret }}
            - {name: master-key, mountPath: /etc/e2d, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- end }}
      volumes:
        - name: data
          {{- if eq $dataVolume "emptyDir" }}
          emptyDir: {}
          {{- else }}
          hostPath: {path: {{ toJson .Values.dataDir }}, type: {{ $security.isRoot | ternary "DirectoryOrCreate" "Directory" }}}
          {{- end }}
        {{- /* Single files, because their directory also has the CA's key. kubeadm renews them in place. */}}
        {{- range $name, $path := $hostFiles }}
        - name: etcd-{{ $name }}
          hostPath: {path: {{ toJson $path }}, type: File}
        {{- end }}
        {{- with .Values.etcd.tlsSecret }}
        - name: etcd-tls
          secret:
            secretName: {{ toJson . }}
            defaultMode: {{ $secretMode }}
            items: [{key: ca.crt, path: ca.crt}, {key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
        {{- end }}
        {{- with .Values.keySecret }}
        - name: master-key
          secret: {secretName: {{ toJson . }}, defaultMode: {{ $secretMode }}}
        {{- end }}
        {{- if $undo.enabled }}
        - name: undo-scratch
          emptyDir: {}
        - name: undo-api
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
              - configMap: {name: {{ toJson $undo.name }}}
        {{- with $undo.encryptionConfig }}
        - name: undo-encryption
          hostPath: {path: {{ toJson . }}, type: File}
        {{- end }}
        {{- with $undo.encryptionSecret }}
        - name: undo-encryption
          secret:
            secretName: {{ toJson . }}
            defaultMode: {{ $secretMode }}
            items: [{key: encryption.yaml, path: encryption.yaml}]
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
