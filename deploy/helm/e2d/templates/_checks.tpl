{{- /* Fails if values contradict each other, which the schema cannot explain. */}}
{{- define "e2d.checkValues" }}
  {{- $guide := "docs/runbooks/bitnami.md translates the other values of Bitnami's chart" }}
  {{- if hasKey . "replicaCount" }}
    {{- fail (printf "this chart calls replicaCount `replicas`; %s" $guide) }}
  {{- end }}
  {{- if or (hasKey . "storageClass") (hasKey .persistence "storageClass") }}
    {{- fail (printf "this chart calls storageClass `persistence.storageClassName`; %s" $guide) }}
  {{- end }}
  {{- if hasKey . "serviceAccount" }}
    {{- fail (printf "this chart creates no account for its members; run `kubectl create serviceaccount NAME`, and set `serviceAccountName`; %s" $guide) }}
  {{- end }}
  {{- if hasKey .service "type" }}
    {{- fail (printf "this chart calls service.type `service.spec.type`; %s" $guide) }}
  {{- end }}
  {{- if hasKey .auth "rbac" }}
    {{- fail (printf "remove auth.rbac; authentication is off unless auth.secret names a Secret with root's password; %s" $guide) }}
  {{- end }}
  {{- if hasKey . "snapshotURL" }}
    {{- fail "this chart spells snapshotURL `snapshotUrl`" }}
  {{- end }}
  {{- if regexMatch "[0-9]m$" (dig "limits" "memory" "" (.resources | default dict) | toString) }}
    {{- fail "in resources.limits.memory, `m` means a thousandth of a byte; use Mi, as in 512Mi" }}
  {{- end }}
  {{- if kindIs "map" .env }}
    {{- range $name, $value := .env }}
      {{- if not (kindIs "string" $value) }}
        {{- fail (printf "env.%s must be text, so quote it or use --set-string; a duration needs a unit, as in 30m" $name) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- if or (kindIs "map" .image) (not .image) }}
    {{- fail "image is one string, and not an empty one; use: --set image=REPOSITORY:TAG" }}
  {{- end }}
  {{- if kindIs "slice" .env }}
    {{- fail "env maps names to values, as in `env: {NAME: value}`; put a list into extraEnv" }}
  {{- end }}
  {{- if not (regexMatch "^[0-9.]+[MGT]i?$" (toString .persistence.size)) }}
    {{- fail "persistence.size must be a Kubernetes quantity with a unit, such as 20Gi" }}
  {{- end }}
  {{- range $name, $peers := pick .networkPolicy "clients" "monitoring" }}
    {{- range $peers }}
      {{- if not (kindIs "map" .) }}
        {{- fail (printf "networkPolicy.%s lists entries of a NetworkPolicy's `from`, such as a podSelector; for a network, use: --set 'networkPolicy.%s[0].ipBlock.cidr=10.0.0.0/8'" $name $name) }}
      {{- end }}
    {{- end }}
  {{- end }}

  {{- /* The value may be the key or the password itself, so the error omits it. A schema's error would not. */}}
  {{- range $name, $value := dict "keySecret" .keySecret "envSecret" .envSecret "gossipSecret" .gossipSecret "auth.secret" .auth.secret "tls.secret" .tls.secret }}
    {{- /* Any other invalid name may be a placeholder that a post-renderer replaces. */}}
    {{- $text := $value | default "" }}
    {{- $isKey := and (regexMatch "^[A-Za-z0-9+/]{20,}=*$" $text) (regexMatch "[A-Z+/=]" $text) }}
    {{- if or $isKey (regexMatch "^[./~]" $text) }}
      {{- fail (printf "%s is the name of a Secret, not a key or a file; values.yaml names its entries, as in: kubectl create secret generic NAME --from-file=backup.key=FILE" $name) }}
    {{- end }}
  {{- end }}

  {{- if not .snapshotUrl }}
    {{- fail "e2d needs a backup store; add: --set snapshotUrl=s3://BUCKET/PREFIX/" }}
  {{- end }}
  {{- if not (regexMatch "^((s3|az|gs)://[^/]|file:///)" .snapshotUrl) }}
    {{- fail "snapshotUrl must be s3://BUCKET/PREFIX/, az://CONTAINER/PREFIX/, gs://BUCKET/PREFIX/ or file:///DIRECTORY/" }}
  {{- end }}

  {{- $isMounted := false }}
  {{- range .extraVolumeMounts }}
    {{- $isMounted = or $isMounted (hasPrefix (printf "file://%s/" (clean .mountPath)) (printf "%s/" $.snapshotUrl)) }}
  {{- end }}
  {{- if and (hasPrefix "file:" .snapshotUrl) (not $isMounted) }}
    {{- fail "a file:// store must be on a volume that all members share; add it to extraVolumes and extraVolumeMounts" }}
  {{- end }}

  {{- if and .restoreFrom (not (regexMatch "^(upload$|(s3|az|gs)://[^/]|file:///)" .restoreFrom)) }}
    {{- fail "restoreFrom must be the URL of a backup store or a snapshot file; for a file on your own machine, use: --set restoreFrom=upload" }}
  {{- end }}
  {{- if and .restoreFrom (eq (trimSuffix "/" (toString .restoreFrom)) (trimSuffix "/" .snapshotUrl)) }}
    {{- fail "restoreFrom is the release's own store, which new members restore by themselves; remove it, or set snapshotUrl to an empty prefix" }}
  {{- end }}

  {{- if and .tls.secret .tls.issuerRef }}
    {{- fail "set either tls.secret or tls.issuerRef, not both" }}
  {{- end }}
  {{- if and (or .tls.secret .tls.issuerRef .tls.extraHosts) (not .tls.enabled) }}
    {{- fail "tls.secret, tls.issuerRef and tls.extraHosts need tls.enabled=true" }}
  {{- end }}
  {{- $bundle := .tls.trustBundle | default dict }}
  {{- if and $bundle.configMap $bundle.secret }}
    {{- fail "set either tls.trustBundle.configMap or tls.trustBundle.secret, not both" }}
  {{- end }}
  {{- if and (or $bundle.configMap $bundle.secret) (not (or .tls.secret .tls.issuerRef)) }}
    {{- fail "tls.trustBundle needs tls.secret or tls.issuerRef, because it cannot have a CA that the chart has yet to generate" }}
  {{- end }}
  {{- if and .tls.secret .tls.extraHosts }}
    {{- fail "tls.extraHosts cannot add names to the certificate in tls.secret" }}
  {{- end }}
  {{- if and .tls.issuerRef (not .tls.issuerRef.name) }}
    {{- fail "tls.issuerRef needs a name" }}
  {{- end }}
  {{- if and .metrics.podMonitor (not .metrics.enabled) }}
    {{- fail "metrics.podMonitor needs metrics.enabled=true" }}
  {{- end }}

  {{- $given := keys (.env | default dict) }}
  {{- range .extraEnv }}
    {{- $given = append $given .name }}
  {{- end }}
  {{- range list "REQUIRED_CLUSTER_SIZE" "ADVERTISE_HOST" "HOST" "DATA_DIR" "PEER_ADDR" "CLIENT_ADDR" "GOSSIP_ADDR" "PROBE_ADDR" "SNAPSHOT_URL" "PEER_DISCOVERY" "CLOUD_PROGRAM" }}
    {{- if has (printf "E2D_%s" .) $given }}
      {{- fail (printf "the chart decides E2D_%s; remove it from env and extraEnv" .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* Fails if another alias of this chart has the same name. All the charts of a release share `.Release`. */}}
{{- define "e2d.checkName" }}
  {{- $name := (include "e2d.cluster" . | fromJson).name }}
  {{- $rename := printf "--set %s.fullnameOverride=%s-%s" .Chart.Name .Release.Name (lower .Chart.Name) }}

  {{- /* Kubernetes would refuse the StatefulSet, but only after Helm had given its Services to the other alias. */}}
  {{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $claim := dig "spec" "volumeClaimTemplates" (list dict) $set | first }}
  {{- $owner := dig "spec" "selector" "matchLabels" "app.kubernetes.io/name" .Chart.Name $set }}
  {{- if and (hasKey (dig "metadata" "annotations" dict $claim) "e2d/size") (ne $owner .Chart.Name) }}
    {{- fail (printf "the StatefulSet %s belongs to the chart or alias %s, which must keep its name; for another cluster, add: %s" $name $owner $rename) }}
  {{- end }}

  {{- $key := printf "e2d/%s" $name }}
  {{- with get .Release $key }}
    {{- if ne . $.Template.BasePath }}
      {{- fail (printf "two copies of this chart would both be named %s; rename one that does not run yet, as in: %s" $name $rename) }}
    {{- end }}
  {{- end }}
  {{- $_ := set .Release $key .Template.BasePath }}
{{- end }}

{{- /* Fails with the steps that work if an upgrade would be refused by Kubernetes, or have no effect. */}}
{{- define "e2d.checkUpgrade" }}
  {{- $cluster := include "e2d.cluster" . | fromJson }}
  {{- $kubectl := printf "kubectl --namespace %s" .Release.Namespace }}
  {{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $cluster.name }}
  {{- $claim := dig "spec" "volumeClaimTemplates" (list dict) $set | first }}

  {{- if hasKey (dig "metadata" "annotations" dict $claim) "e2d/size" }}
    {{- $size := dig "spec" "resources" "requests" "storage" "" $claim }}
    {{- $before := include "e2d.bytes" $size | int64 }}
    {{- $after := include "e2d.bytes" .Values.persistence.size | int64 }}
    {{- if and $before (lt $after $before) }}
      {{- fail (printf "the volumes have %s, and cannot shrink; add: --set persistence.size=%s" $size $size) }}
    {{- else if and $before (gt $after $before) }}
      {{- $claims := list }}
      {{- range until (dig "metadata" "annotations" "e2d/size" "" $claim | int) }}
        {{- $claims = append $claims (printf "data-%s-%d" $cluster.name .) }}
      {{- end }}
      {{- $patch := dict "spec" (dict "resources" (dict "requests" (dict "storage" .Values.persistence.size))) | toJson }}
      {{- fail (printf "the volumes have %s. To enlarge them, their StorageClass must allow expansion. Run these, and then repeat this command:\n  %s patch pvc %s --patch '%s' &&\n  %s delete statefulset %s --cascade=orphan" $size $kubectl (join " " $claims) $patch $kubectl $cluster.name) }}
    {{- end }}

    {{- if and .Values.restoreFrom (dig "status" "readyReplicas" 0 $set) }}
      {{- $settings := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-settings" $cluster.name) }}
      {{- $wanted := get (include "e2d.settings" . | fromJson) "E2D_RESTORE_FROM" }}
      {{- if ne (dig "data" "E2D_RESTORE_FROM" "" $settings) $wanted }}
        {{- fail "restoreFrom only starts a new cluster, and this one already serves; install another release, with an empty prefix as snapshotUrl" }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /*
Returns the annotations of the claim template as JSON: the cluster's size, and the form of its peer URLs.

Changing either can cost the quorum. Kubernetes refuses any change of a claim template, which also stops a tool that only
renders. Helm can look at the StatefulSet, and so explain the refusal.
*/}}
{{- define "e2d.fixedSettings" }}
  {{- $cluster := include "e2d.cluster" . | fromJson }}
  {{- $kubectl := printf "kubectl --namespace %s" .Release.Namespace }}
  {{- $peers := printf "%s://%s" $cluster.scheme $cluster.domain }}

  {{- $current := dict }}
  {{- $isDown := false }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $cluster.name }}
    {{- $isDown = and .spec.replicas (not (dig "status" "readyReplicas" 0 .)) }}
    {{- $current = .spec.volumeClaimTemplates | default (list dict) | first | dig "metadata" "annotations" dict }}
    {{- if not (hasKey $current "e2d/size") }}
      {{- fail (printf "the StatefulSet %s is another chart's; set fullnameOverride, or take it over as docs/runbooks/bitnami.md describes" $cluster.name) }}
    {{- end }}
  {{- end }}

  {{- $currentSize := get $current "e2d/size" | int }}
  {{- $size := int .Values.replicas | default $currentSize | default (int .Values.pausedSize) | default 3 }}
  {{- $resize := printf "%s exec %s-0 -- e2d resize %d --yes" $kubectl $cluster.name $size }}
  {{- $unlock := printf "%s delete statefulset %s --cascade=orphan" $kubectl $cluster.name }}

  {{- if and $current $isDown (ne (get $current "e2d/peers") $peers) }}
    {{- fail (printf "the members' URLs would change from %s to %s, and no member is ready. If the cluster has never served, run this, and then repeat this command:\n  %s delete statefulset %s --cascade=foreground\nOtherwise, get it to serve with the former values, and see \"Turn TLS on or off\" in docs/e2d/chart.md" (get $current "e2d/peers") $peers $kubectl $cluster.name) }}
  {{- else if and $current (ne (get $current "e2d/peers") $peers) }}
    {{- fail (printf "tls.enabled and clusterDomain are part of the members' URLs, which would change from %s to %s. That needs a restore onto new volumes: see \"Turn TLS on or off\" in docs/e2d/chart.md" (get $current "e2d/peers") $peers) }}
  {{- else if and $current (lt $size $currentSize) }}
    {{- fail (printf "the cluster has %d members. To shrink it, run these while all are healthy, and then repeat this command:\n  %s &&\n  %s" $currentSize $resize $unlock) }}
  {{- else if and $current (gt $size $currentSize) }}
    {{- fail (printf "the cluster's size is %d. To grow it, run:\n  %s\nThen repeat this command without --wait, and once the new Pods run:\n  %s" $currentSize $unlock $resize) }}
  {{- end }}

  {{- dict "e2d/size" (toString $size) "e2d/peers" $peers | toJson }}
{{- end }}
