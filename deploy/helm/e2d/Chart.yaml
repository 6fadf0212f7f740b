apiVersion: v2
name: e2d
description: An etcd cluster that replaces its members, backs itself up and restores itself
version: 0.4.0
appVersion: "0.4.0"
