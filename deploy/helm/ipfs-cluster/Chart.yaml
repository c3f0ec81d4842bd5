apiVersion: v2
name: ipfs-cluster
description: IPFS Cluster peers with Kubo sidecars or embedded IPFS nodes
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: '>=1.23.0-0'
