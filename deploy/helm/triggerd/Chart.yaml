apiVersion: v2
name: triggerd
description: Launches bots and coding agents when cards on a board change
type: application
version: 0.12.0
appVersion: v0.12.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/triggerd/triggerd
