{{/* Refuses the values that would harm a cluster, and that the schema cannot describe. */}}
{{- $name := include "raftd.name" . }}
{{- $namespace := .Release.Namespace }}

{{/* Helm omits a dependency whose condition is false, and never gets here. */}}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail (printf "enabled=false has an effect only in a dependency: add \"condition: %s.enabled\" to the other chart's Chart.yaml" .Chart.Name) }}
{{- end }}

{{/* A StatefulSet's name can have 52 characters, of which "-archiver" takes 9. */}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,41}[a-z0-9])?$" $name) }}
{{- fail (printf "the name %s must begin with a letter, and have at most 43 lower-case letters, digits and hyphens: set fullnameOverride" $name) }}
{{- end }}

{{- $variables := list }}
{{- range .Values.extraEnv }}{{ $variables = append $variables .name }}{{ end }}
{{- range list "admin" "backup-dir" "bind" "bootstrap" "cluster" "datadir" "host" "join" "learner" "metrics" "name" "peer-port" "port" "secret" "tls-ca" "tls-cert" "tls-client-ca" "tls-key" "users" }}
{{- if hasKey $.Values.options . }}
{{- fail (printf "options.%s cannot be set, because the chart depends on this option" .) }}
{{- end }}
{{- if has (include "raftd.variable" .) $variables }}
{{- fail (printf "extraEnv cannot set %s, because the chart depends on this option" (include "raftd.variable" .)) }}
{{- end }}
{{- end }}

{{- range concat (default list .Values.extraEnv) (default list .Values.archiver.extraEnv) }}
{{- if regexMatch "^(NAMESPACE|DOMAIN|OFFSITE_REMOTE|RAFTCTL_(SERVERS|CA|CERT|KEY))$" .name }}
{{- fail (printf "extraEnv cannot set %s, because the chart sets it" .name) }}
{{- end }}
{{- end }}

{{- range list "commonLabels" "podLabels" }}
{{- if hasKey (get $.Values .) "app.kubernetes.io/name" }}
{{- fail (printf "%s cannot set app.kubernetes.io/name, which selects the members" .) }}
{{- end }}
{{- end }}

{{- if and .Values.serviceAccount.annotations (not .Values.serviceAccount.create) }}
{{- fail "serviceAccount.annotations needs serviceAccount.create=true" }}
{{- end }}

{{- if and .Values.archiver.upload.remote (not .Values.archiver.enabled) }}
{{- fail "archiver.upload.remote needs archiver.enabled=true" }}
{{- end }}

{{- if and .Values.archiver.upload.remote (contains "@" .Values.image.tag) (not .Values.archiver.upload.imageTag) }}
{{- fail "image.tag has a digest, so set archiver.upload.imageTag to the tag of the image for uploads" }}
{{- end }}

{{- if eq .Values.credentials.source "cert-manager" }}
{{- $memberName := include "raftd.memberSecret" . }}
{{- with lookup "v1" "Secret" $namespace $memberName }}
{{- $trusted := dig "data" "ca.pem" "" . | b64dec | nospace }}
{{- if not $trusted }}
{{- fail (printf "the Secret %s needs the key ca.pem, with the certificate of the CA that serves only this cluster: see raftd-containers(7)" $memberName) }}
{{- end }}
{{/* The chain has the members' certificate, its issuer, and then the CAs that others may share. */}}
{{- $issued := lookup "v1" "Secret" $namespace (include "raftd.tlsSecret" $) }}
{{- $chain := print (dig "data" "tls.crt" "" $issued | b64dec) (dig "data" "ca.crt" "" $issued | b64dec) | nospace }}
{{- range $depth, $certificate := regexFindAll "BEGINCERTIFICATE-----[^-]+" $chain -1 | uniq }}
{{- if and (gt $depth 1) (contains $certificate $trusted) }}
{{- fail (printf "ca.pem in the Secret %s has a CA above the members' issuer, so other issuers could create administrators. Keep only the issuer's certificate: see raftd-containers(7)" $memberName) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The claims show the former members, even after "helm uninstall". */}}
{{- $steps := list }}
{{- $dropped := list }}
{{- range $n := until 7 }}
{{- $pod := printf "%s-%d" $name $n }}
{{- if lt $n (int $.Values.replicas) }}
{{- if has $pod $.Values.removedMembers }}
{{- fail (printf "%s is in removedMembers. To add it again, delete its two claims, take it off that list, and upgrade with options.rejoin=false. When it is ready, upgrade with options.rejoin=true." $pod) }}
{{- end }}
{{- else if lookup "v1" "PersistentVolumeClaim" $namespace (print "data-" $pod) }}
{{- $dropped = append $dropped $pod }}
{{- if not (has $pod $.Values.removedMembers) }}
{{- $steps = append $steps (printf "    kubectl -n %s exec %s-0 -- raftctl members remove %s -yes\n" $namespace $name $pod) }}
{{- end }}
{{- end }}
{{- end }}
{{- if $steps }}
{{- fail (printf "replicas=%d would stop members that still vote. Keep the former number, or remove them from the running cluster:\n%sThen repeat this command with --set 'removedMembers={%s}', and delete their claims." (int .Values.replicas) (join "" $steps) (join "," $dropped)) }}
{{- end }}
