apiVersion: v2
name: jubatus
description: Distributed online machine learning
version: 1.11.0
appVersion: 1.11.0
kubeVersion: ">=1.30.0-0"
