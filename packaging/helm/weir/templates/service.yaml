apiVersion: v1
kind: Service
metadata:
  name: {{ include "weir.name" . }}
  {{- include "weir.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # Nodes become ready only after they have found each other by name.
  publishNotReadyAddresses: true
  selector:
    {{ include "weir.selector" . }}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    - {name: sql, port: 5433}
    - {name: {{ include "weir.httpScheme" . }}, port: 8080}
