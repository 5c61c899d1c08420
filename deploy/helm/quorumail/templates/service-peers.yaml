apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorumail.name" . }}-peers
  {{- include "quorumail.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # The pods must find each other to become ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "quorumail.selector" . | nindent 4 }}
  ports:
    - {name: cluster, port: 7400}
    - {name: control, port: 7403}
    - {name: metrics, port: 9740}
