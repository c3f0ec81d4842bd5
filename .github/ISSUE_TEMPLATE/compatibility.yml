name: Difference from the Go release
description: A script, client, file or peer works with Go IPFS Cluster v1.1.6, but not with this implementation.
labels: [bug, compatibility]
body:
  - type: checkboxes
    id: intended
    attributes:
      label: Intended differences
      options:
        - label: The difference is not listed in `docs/differences.md`, or I explain below why it is a problem.
          required: true
  - type: textarea
    id: input
    attributes:
      label: Command, request or configuration
      description: Remove the cluster secret, private keys and credentials.
      render: shell
    validations:
      required: true
  - type: textarea
    id: go
    attributes:
      label: Result with the Go release
      render: text
    validations:
      required: true
  - type: textarea
    id: ours
    attributes:
      label: Result with this implementation
      description: Include the output of `ipfs-cluster-service --version`.
      render: text
    validations:
      required: true
