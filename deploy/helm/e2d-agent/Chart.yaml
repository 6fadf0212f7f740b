apiVersion: v2
name: e2d-agent
description: Continuous backups of the etcd on a cluster's control plane nodes
version: 0.4.0
appVersion: "0.4.0"
