name: Bug report
description: A program fails, or behaves differently from its documentation.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Issues are public. Remove the cluster secret, private keys and credentials from everything that you paste.
  - type: textarea
    id: problem
    attributes:
      label: Problem
      description: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: The commands that you ran, with their output.
      render: shell
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: Output of `ipfs-cluster-service --version`.
    validations:
      required: true
  - type: textarea
    id: cluster
    attributes:
      label: Cluster
      description: Number of peers and pins, CRDT or Raft, embedded IPFS node or Kubo, any Go peers, operating system.
  - type: textarea
    id: diagnostics
    attributes:
      label: Diagnostics
      description: Output of `ipfs-cluster-service doctor` and `ipfs-cluster-ctl health checks`, and relevant log lines.
      render: text
