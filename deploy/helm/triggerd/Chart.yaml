apiVersion: v2
name: triggerd
description: triggerd lets the users of your application attach durable triggers to their boards.
type: application
version: 0.13.0
appVersion: v0.13.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/triggerd/triggerd
