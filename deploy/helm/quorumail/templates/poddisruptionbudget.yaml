apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "quorumail.name" . }}
  {{- include "quorumail.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "quorumail.selector" . | nindent 6 }}
