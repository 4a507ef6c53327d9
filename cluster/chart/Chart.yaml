apiVersion: v2
name: apus
description: The operator of Apus, a distributed SQL database
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.27.0-0"
