apiVersion: v2
name: raft-cluster
description: Deploys a RaftCluster that is managed by the raft-operator.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.20.0-0"
keywords: [raft, etcd, datastore]
