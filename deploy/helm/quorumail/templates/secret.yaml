{{- if not .Values.existingJoinSecret -}}
{{- $name := print (include "quorumail.name" .) "-join" -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- include "quorumail.metadata" . | nindent 2 }}
data:
  {{- /* An upgrade keeps the existing secret. */}}
  secret: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "secret" (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
