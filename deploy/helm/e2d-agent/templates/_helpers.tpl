{{- define "e2d-agent.name" }}
  {{- .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- /* Fails if another alias of this chart has the same name. All the charts of a release share `.Release`. */}}
{{- define "e2d-agent.checkName" }}
  {{- $name := include "e2d-agent.name" . }}
  {{- $key := printf "e2d-agent/%s" $name }}
  {{- with get .Release $key }}
    {{- if ne . $.Template.BasePath }}
      {{- fail (printf "two copies of this chart would both be named %s; give one that does not run yet its own fullnameOverride, probePort and dataDir" $name) }}
    {{- end }}
  {{- end }}
  {{- $_ := set .Release $key .Template.BasePath }}
{{- end }}

{{- /*
Returns the Pod's `nodeSelector` and `affinity` as JSON.

The control plane label is "" on kubeadm and "true" on k3s, so the selector's empty value becomes an affinity by Exists.
The default stays in `nodeSelector`, because values files add to it or remove it there.
*/}}
{{- define "e2d-agent.placement" }}
  {{- $label := "node-role.kubernetes.io/control-plane" }}
  {{- $affinity := .affinity | default dict | deepCopy }}

  {{- /* Helm keeps a null that has no default to remove. */}}
  {{- $selector := dict }}
  {{- range $name, $value := .nodeSelector }}
    {{- if kindIs "string" $value }}
      {{- $selector = set $selector $name $value }}
    {{- end }}
  {{- end }}

  {{- if and (hasKey $selector $label) (eq (get $selector $label) "") }}
    {{- $selector = omit $selector $label }}
    {{- $nodeAffinity := $affinity.nodeAffinity | default dict }}
    {{- $required := $nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution | default dict }}

    {{- /* A node needs to match only one term, so each requires the label. */}}
    {{- $terms := $required.nodeSelectorTerms | default (list (dict)) }}
    {{- range $term := $terms }}
      {{- $expressions := append ($term.matchExpressions | default list) (dict "key" $label "operator" "Exists") }}
      {{- $_ := set $term "matchExpressions" $expressions }}
    {{- end }}

    {{- $_ := set $nodeAffinity "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" $terms) }}
    {{- $affinity = set $affinity "nodeAffinity" $nodeAffinity }}
  {{- end }}

  {{- dict "nodeSelector" $selector "affinity" $affinity | toJson }}
{{- end }}

{{- /*
Returns the security contexts `pod` and `container`, and `isRoot`, as JSON.

The defaults are not in values.yaml, where the container's would override the user's `podSecurityContext`.
*/}}
{{- define "e2d-agent.security" }}
  {{- $imageUser := 65532 }}
  {{- $pod := .podSecurityContext | default dict | deepCopy }}
  {{- $container := .securityContext | default dict }}
  {{- $given := mergeOverwrite (deepCopy $pod) (deepCopy $container) }}

  {{- /* Root is the default, because only root can read kubeadm's keys. */}}
  {{- $user := dig "runAsUser" ($given.runAsNonRoot | default false | ternary $imageUser 0) $given | int }}
  {{- $isRoot := eq $user 0 }}

  {{- /* A Secret's files belong to root, so another user reads them through this group. */}}
  {{- if not (or $isRoot (hasKey $pod "fsGroup")) }}
    {{- $pod = set $pod "fsGroup" $user }}
  {{- end }}

  {{- $defaults := dict
    "runAsUser" $user
    "runAsGroup" (dig "runAsGroup" $user $pod)
    "allowPrivilegeEscalation" false
    "capabilities" (dict "drop" (list "ALL"))
    "readOnlyRootFilesystem" true
  }}
  {{- if not $given.seccompProfile }}
    {{- $defaults = set $defaults "seccompProfile" (dict "type" "RuntimeDefault") }}
  {{- end }}

  {{- dict "pod" $pod "container" (mergeOverwrite $defaults $container) "isRoot" $isRoot | toJson }}
{{- end }}

{{- /*
Returns the values under `undo` as JSON, with their defaults, the `name` of its objects, and its `serviceAccount`.

The defaults are repeated here, because `helm upgrade --reuse-values` from chart 0.3.0 has none.
*/}}
{{- define "e2d-agent.undo" }}
  {{- $undo := mergeOverwrite (dict "apiServer" "https://127.0.0.1:6443") (.Values.undo | default dict) }}
  {{- $undo = set $undo "name" (printf "%s-undo" (include "e2d-agent.name" .)) }}
  {{- $undo = set $undo "serviceAccount" (.Values.serviceAccountName | default $undo.name) }}

  {{- if and $undo.enabled $undo.encryptionConfig $undo.encryptionSecret }}
    {{- fail "set either undo.encryptionConfig or undo.encryptionSecret, not both" }}
  {{- end }}

  {{- if and $undo.enabled (not $undo.image) }}
    {{- $released := "^(.*/)?e2d:([^/@]+)-etcd-[^/@]+$" }}
    {{- if not (regexMatch $released .Values.image) }}
      {{- fail "undo needs the image of control-plane, in the agent's version; add: --set undo.image=REGISTRY/control-plane:VERSION" }}
    {{- end }}
    {{- $undo = set $undo "image" (regexReplaceAll $released .Values.image "${1}control-plane:${2}") }}
  {{- end }}

  {{- toJson $undo }}
{{- end }}

{{- /* Returns the `env` and `envFrom` of a container that runs e2d. Takes `env`, a map, and the chart's `values`. */}}
{{- define "e2d-agent.environment" -}}
env:
  - name: E2D_NAME
    valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
  {{- /* The kubelet expands $(NAME) in a value, and reads $$ as $. */}}
  {{- range $name, $value := .env }}
  - name: {{ toJson $name }}
    value: {{ $value | replace "$" "$$" | toJson }}
  {{- end }}
  {{- range .values.extraEnv }}
  - {{ toJson . }}
  {{- end }}
{{- with .values.envSecret }}
envFrom:
  - secretRef: {name: {{ toJson . }}}
{{- end }}
{{- end }}

{{- /* etcd.endpoints is a list, or one string with commas. */}}
{{- define "e2d-agent.endpoints" -}}
{{ kindIs "slice" .etcd.endpoints | ternary .etcd.endpoints (list .etcd.endpoints) | join "," }}
{{- end }}
