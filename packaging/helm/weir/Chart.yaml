apiVersion: v2
name: weir
description: A Kafka-compatible streaming platform with SQL
type: application
version: 0.6.0
appVersion: 0.6.0
# The node ID comes from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
keywords: [kafka, streaming, sql]
