{{- /* Returns what all templates derive from the release, as JSON. The names are those of Bitnami's chart. */}}
{{- define "e2d.cluster" }}
  {{- $default := contains "etcd" .Release.Name | ternary .Release.Name (printf "%s-etcd" .Release.Name) }}
  {{- $name := .Values.fullnameOverride | default $default }}
  {{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) }}
    {{- fail (printf "%q cannot name a StatefulSet and a Service; set fullnameOverride to at most 52 lowercase letters, digits and hyphens, starting with a letter" $name) }}
  {{- end }}

  {{- $service := printf "%s.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain }}
  {{- $domain := printf "%s-headless.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain }}

  {{- /* Five ordinals, so that a resize needs no new certificate. A wildcard would need PTR records. */}}
  {{- $hosts := list }}
  {{- range until 5 }}
    {{- $hosts = append $hosts (printf "%s-%d.%s" $name . $domain) }}
  {{- end }}
  {{- $hosts = concat $hosts (list $name (printf "%s.%s" $name .Release.Namespace) (printf "%s.%s.svc" $name .Release.Namespace) $service $domain) }}

  {{- $labels := dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name }}
  {{- dict
    "name" $name
    "service" $service
    "domain" $domain
    "hosts" (concat $hosts (.Values.tls.extraHosts | default list))
    "scheme" (.Values.tls.enabled | ternary "https" "http")
    "tlsSecret" (.Values.tls.secret | default (printf "%s-tls" $name))
    "issuesCertificates" (and .Values.tls.enabled (not .Values.tls.secret) (not .Values.tls.issuerRef))
    "labels" $labels
    "selector" (merge (dict "app.kubernetes.io/component" "member") $labels)
    | toJson
  }}
{{- end }}

{{- /* Returns the variables that a member can take without a new Pod, as JSON. */}}
{{- define "e2d.settings" }}
  {{- $settings := dict "E2D_SNAPSHOT_URL" .Values.snapshotUrl }}
  {{- with .Values.restoreFrom }}
    {{- /* That file never exists, so the members wait for `e2d snapshot import`. */}}
    {{- $settings = set $settings "E2D_RESTORE_FROM" (eq . "upload" | ternary "file:///e2d-waits-for-upload" .) }}
  {{- end }}
  {{- mergeOverwrite $settings (.Values.env | default dict) | toJson }}
{{- end }}

{{- /* Returns an object's `metadata`. Takes the root context and the object's name. */}}
{{- define "e2d.metadata" }}
  {{- $root := first . }}
  {{- $cluster := include "e2d.cluster" $root | fromJson }}
  {{- dict "name" (last . | toString) "namespace" $root.Release.Namespace "labels" $cluster.labels | toJson }}
{{- end }}

{{- /* Returns the fields that the members' and the Jobs' `pod` and `container` have in common, as JSON. */}}
{{- define "e2d.defaults" }}
  {{- $pod := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
  {{- $security := .Values.podSecurityContext }}
  {{- if and $security .Values.openshift }}
    {{- $security = omit $security "runAsUser" "runAsGroup" "fsGroup" }}
  {{- end }}
  {{- $pod = set $pod "securityContext" $security }}
  {{- /* A Service named e2d would set E2D_* variables. */}}
  {{- $pod = set $pod "enableServiceLinks" false }}

  {{- $container := pick .Values "image" "securityContext" }}
  {{- $container = set $container "terminationMessagePolicy" "FallbackToLogsOnError" }}
  {{- with .Values.imagePullPolicy }}
    {{- $container = set $container "imagePullPolicy" . }}
  {{- end }}

  {{- dict "pod" $pod "container" $container | toJson }}
{{- end }}

{{- /* Returns a Job's Pod template as JSON. Takes `root`, `component`, and further fields of `pod` and `container`. */}}
{{- define "e2d.jobTemplate" }}
  {{- $cluster := include "e2d.cluster" .root | fromJson }}
  {{- $defaults := include "e2d.defaults" .root | fromJson }}

  {{- $resources := dict "requests" (dict "cpu" "10m" "memory" "32Mi") "limits" (dict "cpu" "1" "memory" "256Mi") }}
  {{- $container := merge (dict "name" .component "resources" $resources) .container $defaults.container }}
  {{- $pod := merge (dict "restartPolicy" "OnFailure" "containers" (list $container)) $defaults.pod }}
  {{- range $field, $value := .pod }}
    {{- $pod = set $pod $field $value }}
  {{- end }}

  {{- $values := .root.Values }}
  {{- $labels := merge (dict "app.kubernetes.io/component" .component) $cluster.labels ($values.podLabels | default dict) }}
  {{- $metadata := dict "labels" $labels }}
  {{- with mergeOverwrite (dict) ($values.podAnnotations | default dict) ($values.jobPodAnnotations | default dict) }}
    {{- $metadata = set $metadata "annotations" . }}
  {{- end }}
  {{- dict "metadata" $metadata "spec" $pod | toJson }}
{{- end }}

{{- /*
Returns a Job. Takes the root context, its component and its Pod template.

It is not a hook, which some tools do not run. A Job cannot change, so its name has a hash of the template.
*/}}
{{- define "e2d.job" }}
  {{- $cluster := include "e2d.cluster" (first .) | fromJson }}
  {{- $name := printf "%s-%s-%s" (trunc 48 $cluster.name) (index . 1) (last . | sha256sum | trunc 8) }}
apiVersion: batch/v1
kind: Job
metadata: {{ include "e2d.metadata" (list (first .) $name) }}
spec:
  backoffLimit: 1000
  template: {{ last . }}
{{- end }}

{{- /* Returns the variables with which etcdctl uses the members' certificate, as JSON. */}}
{{- define "e2d.etcdctlTls" }}
  {{- $files := dict "ETCDCTL_CACERT" "/etc/e2d/tls/ca.crt" "ETCDCTL_CERT" "/etc/e2d/tls/tls.crt" "ETCDCTL_KEY" "/etc/e2d/tls/tls.key" }}
  {{- .Values.tls.enabled | ternary $files dict | toJson }}
{{- end }}

{{- /* Returns a volume with the trust bundle and the certificate as JSON, if there is a bundle. Takes `tls`, and its Secret's name. */}}
{{- define "e2d.bundledTls" }}
  {{- $bundle := (first .).trustBundle | default dict }}
  {{- $volume := dict }}
  {{- with $bundle.configMap | default $bundle.secret }}
    {{- $cas := dict "name" . "items" (list (dict "key" ($bundle.key | default "ca.crt") "path" "ca.crt")) }}
    {{- $pair := dict "name" (last $) "items" (list (dict "key" "tls.crt" "path" "tls.crt") (dict "key" "tls.key" "path" "tls.key")) }}
    {{- $sources := list (dict (empty $bundle.configMap | ternary "secret" "configMap") $cas) (dict "secret" $pair) }}
    {{- $volume = dict "projected" (dict "defaultMode" 288 "sources" $sources) }}
  {{- end }}
  {{- toJson $volume }}
{{- end }}

{{- /* Returns the `volumes` and `mounts` of Secrets as JSON. Takes the root context, and those of "tls", "auth", "gossip", "backup" and "env" that are wanted. */}}
{{- define "e2d.secrets" }}
  {{- $values := (first .).Values }}
  {{- $cluster := include "e2d.cluster" (first .) | fromJson }}
  {{- $passwords := dict "password" $values.auth.key }}
  {{- with $values.auth.previousKey }}
    {{- $passwords = set $passwords "previous" . }}
  {{- end }}
  {{- $sources := dict
    "tls" (dict "secret" ($values.tls.enabled | ternary $cluster.tlsSecret "") "files" (dict "ca.crt" "ca.crt" "tls.crt" "tls.crt" "tls.key" "tls.key"))
    "auth" (dict "secret" $values.auth.secret "files" $passwords)
    "gossip" (dict "secret" ($values.gossipSecret | default (printf "%s-gossip" $cluster.name)))
    "backup" (dict "secret" $values.keySecret)
    "env" (dict "secret" $values.envSecret "volume" "e2d-env")
  }}

  {{- $volumes := list }}
  {{- $mounts := list }}
  {{- range $name := rest . }}
    {{- $source := get $sources $name }}
    {{- if $source.secret }}
      {{- /* 0440: e2d refuses a key that every user can read. */}}
      {{- $secret := dict "secretName" $source.secret "defaultMode" 288 }}
      {{- range $path, $key := $source.files }}
        {{- $secret = set $secret "items" (append ($secret.items | default list) (dict "key" $key "path" $path)) }}
      {{- end }}

      {{- $volume := dict "secret" $secret }}
      {{- if eq $name "tls" }}
        {{- $volume = include "e2d.bundledTls" (list $values.tls $cluster.tlsSecret) | fromJson | default $volume }}
      {{- end }}

      {{- $volumes = append $volumes (set $volume "name" ($source.volume | default $name)) }}
      {{- $mounts = append $mounts (dict "name" ($source.volume | default $name) "mountPath" (printf "/etc/e2d/%s" $name) "readOnly" true) }}
    {{- end }}
  {{- end }}
  {{- dict "volumes" $volumes "mounts" $mounts | toJson }}
{{- end }}

{{- /* Converts a quantity of Kubernetes (20Gi) or a size of e2d (8GiB) to bytes. Returns 0 for any other text. */}}
{{- define "e2d.bytes" }}
  {{- $text := toString . | nospace | lower | trimSuffix "b" }}
  {{- $number := regexFind "^[0-9]+(\\.[0-9]+)?" $text }}
  {{- $factors := dict "" 1 "k" 1e3 "m" 1e6 "g" 1e9 "t" 1e12 "ki" 1024 "mi" 1048576 "gi" 1073741824 "ti" 1099511627776 }}
  {{- mulf ($number | default 0) (get $factors (trimPrefix $number $text) | default 0) | int64 }}
{{- end }}

{{- /*
Returns the size in GiB of a volume that holds a database at its quota, etcd's WAL, and a restore drill or a
defragmentation. Returns nothing if `persistence.size` is enough. `e2d doctor` has the same rule.
*/}}
{{- define "e2d.neededVolume" }}
  {{- $env := .Values.env | default dict }}
  {{- $gib := 1073741824 }}
  {{- $quota := get $env "E2D_ETCD_QUOTA_BYTES" | default "8GiB" | include "e2d.bytes" | int64 }}
  {{- $drill := hasKey $env "E2D_SCRATCH_DIR" | ternary 0 (div $quota 4) }}
  {{- $needed := add (mul 2 $quota) $drill (min $gib $quota) (div $gib 2) }}

  {{- $size := include "e2d.bytes" .Values.persistence.size | int64 }}
  {{- if and $quota $size (lt $size $needed) }}
    {{- div (add $needed $gib -1) $gib }}
  {{- end }}
{{- end }}

{{/*
Returns a quota in MiB for which `persistence.size` is enough, by the rule of `e2d.neededVolume`. Returns nothing if that
would be below e2d's minimum.
*/}}
{{- define "e2d.fittingQuota" }}
  {{- $size := div (include "e2d.bytes" .Values.persistence.size | int64) 1048576 }}
  {{- $withFullReserve := div (mul 4 (sub $size 1536)) 9 }}
  {{- $withSmallReserve := div (mul 4 (sub $size 512)) 13 }}

  {{- $quota := max $withFullReserve $withSmallReserve }}
  {{- if ge $quota 16 }}
    {{- $quota }}
  {{- end }}
{{- end }}
