apiVersion: v2
name: raftd
description: A replicated key-value server that is compatible with etcd
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.21.0-0"
keywords: [etcd, key-value, raft]
