{{- $service := .Values.service -}}
{{- $external := ne $service.type "ClusterIP" -}}
{{- if and $external (eq $service.externalTrafficPolicy "Cluster") (not $service.trustedProxies) -}}
{{- fail "service.externalTrafficPolicy=Cluster hides client addresses: use Local, or the PROXY protocol with service.trustedProxies" -}}
{{- end -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorumail.name" . }}
  {{- include "quorumail.metadata" . | nindent 2 }}
  {{- with $service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type }}
  {{- if $external }}
  externalTrafficPolicy: {{ $service.externalTrafficPolicy }}
  {{- end }}
  selector:
    {{- include "quorumail.selector" . | nindent 4 }}
  ports:
    {{- range $listener, $port := $service.ports }}
    {{- if $port }}
    - {name: {{ $listener }}, port: {{ $port }}, targetPort: {{ $listener }}}
    {{- end }}
    {{- end }}
