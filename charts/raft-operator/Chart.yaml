apiVersion: v2
name: raft-operator
description: The operator that runs RaftClusters, replicated key-value datastores that speak etcd's API.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.20.0-0"
keywords: [raft, etcd, operator, datastore]
