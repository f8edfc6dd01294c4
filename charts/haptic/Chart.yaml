apiVersion: v2
name: haptic
description: Template-driven HAProxy ingress and gateway controller
type: application
version: 0.9.0
appVersion: 0.9.0
# The agent is a native sidecar: a container of initContainers that keeps running.
kubeVersion: ">=1.29.0-0"
keywords: [haproxy, ingress, gateway, controller]
dependencies:
  - {name: libraries, version: 1.0.0}
  - {name: assets, version: 1.0.0}
