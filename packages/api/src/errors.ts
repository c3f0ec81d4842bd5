/** One kind of failure: its HTTP status, and what to do about it. */
export interface ErrorKind {
  /** HTTP status of the response; 0 if the failure happens in a client. */
  readonly status: number
  /** Suggested fix, which is printed after the error message. */
  readonly next: string
}

/**
 * All error codes. The codes are stable, so scripts and clients can match them. `docs/reference/errors.md` is generated
 * from this table. The meanings are docstrings, which keeps them out of the browser bundle.
 */
export const ERRORS = {
  /** The CID is not in the pinset. */
  ERR_NOT_PINNED: {
    status: 404,
    next: 'Check the CID with `ipfs-cluster-ctl pin ls`. The CIDv0 and CIDv1 of the same content are different pins.'
  },
  /** The peer does not serve the requested API endpoint. */
  ERR_NO_ROUTE: {
    status: 404,
    next: 'The peer may run the Go release, which lacks this feature. Select another peer with `--host`.'
  },
  /** The API endpoint does not support the HTTP method. */
  ERR_BAD_METHOD: { status: 405, next: 'Use a method from the `Allow` header of the response.' },
  /** The requested range of bytes is outside the file. */
  ERR_BAD_RANGE: { status: 416, next: 'Request a range within the size in the `Content-Range` header.' },
  /** The peer is still starting, or is waiting for something that the error message names. */
  ERR_NOT_READY: { status: 503, next: 'Retry later, or use another peer.' },
  /** A plain HTTP request was sent to a port that requires TLS. */
  ERR_TLS_REQUIRED: { status: 400, next: 'This port requires TLS. Use --https.' },
  /** An OpenID Connect provider or its token did not establish the identity of the user. */
  ERR_LOGIN_FAILED: { status: 401, next: 'Log in again. If that fails, check `access.oidc` on the peer.' },
  /** An IPFS path is malformed. */
  ERR_BAD_PATH: { status: 400, next: 'Use a path such as `/ipfs/bafy.../directory/file` or `/ipns/name`.' },
  /** A pin has inconsistent fields, or refers to shards that cannot be listed. */
  ERR_BAD_PIN: {
    status: 500,
    next: 'Pin the content again. If you imported the pin, correct it in the imported file.'
  },
  /**
   * An alias is not at the expected version, has too many pending versions, or needs the pin that you tried to change.
   */
  ERR_ALIAS_CONFLICT: { status: 409, next: 'List the versions with `ipfs-cluster-ctl alias show NAME`.' },
  /** The snapshots of an alias come from another machine or directory. */
  ERR_OTHER_SOURCE: {
    status: 409,
    next: 'Use another alias, or download this one to the source with `ipfs-cluster-ctl get --output PATH @NAME`.'
  },
  /** A snapshot or a dump is under a tenth of the size of the current version, as when its volume is not mounted. */
  ERR_SHRUNKEN: {
    status: 409,
    next: 'Check the source. If it has shrunk on purpose, repeat the upload with `--allow-shrink`.'
  },
  /** An upload would replace an edit, or the version of another user, that its source has not received. */
  ERR_UNSEEN_VERSION: {
    status: 409,
    next: 'Download the alias to the source with `ipfs-cluster-ctl get --output PATH @NAME`, and repeat the upload.'
  },
  /** A placement policy has an unknown or invalid setting. */
  ERR_BAD_POLICY: { status: 400, next: 'Correct the setting that the error message names.' },
  /** The minimum and maximum replication factors are not a valid pair. */
  ERR_BAD_REPLICATION_FACTOR: {
    status: 500,
    next: 'Set both --rmin and --rmax, because an omitted one keeps its current or default value. The minimum must be at least 1 and not exceed the maximum. To pin on every peer, set both to -1.'
  },
  /** An option for adding content is invalid or conflicts with another option. */
  ERR_ADD_OPTION: { status: 500, next: 'Correct the option, then add the content again.' },
  /** An argument or the request body is invalid. */
  ERR_BAD_REQUEST: { status: 400, next: 'Correct the invalid argument, then retry.' },
  /** An uploaded CAR file is malformed or incomplete. */
  ERR_BAD_CAR: {
    status: 500,
    next: 'Nothing was pinned. Create the CAR file again, for example with `ipfs dag export`, then retry.'
  },
  /** A CID is malformed. */
  ERR_BAD_CID: { status: 400, next: 'Use a CID such as `bafy...` or `Qm...`.' },
  /** Data from the datastore or from another peer cannot be decoded. */
  ERR_BAD_ENCODING: {
    status: 500,
    next: 'The data is corrupted or comes from an incompatible peer. Compare `ipfs-cluster-ctl version` on the peers.'
  },
  /** A JSON document is malformed, or one of its fields has the wrong type. */
  ERR_BAD_JSON: { status: 400, next: 'Correct the JSON document. See `GET /openapi.json` for the schemas.' },
  /** A pinset export is malformed or truncated. */
  ERR_BAD_EXPORT_FILE: {
    status: 400,
    next: 'Nothing was changed. Correct the invalid line, or use a complete export.'
  },
  /** A text file contains NUL, or is neither UTF-8 nor UTF-16 with a byte order mark. */
  ERR_NOT_TEXT: { status: 0, next: 'Save the file as UTF-8. In PowerShell, use `Set-Content -Encoding utf8`.' },
  /** The input of a restore is not a complete backup. */
  ERR_BAD_BACKUP: { status: 400, next: 'Use an intact file from `ipfs-cluster-ctl backup export FILE`.' },
  /** A multiaddress is malformed or uses an unsupported protocol. */
  ERR_BAD_MULTIADDR: { status: 400, next: 'Use a multiaddress such as `/ip4/10.1.2.3/tcp/4001/p2p/12D3KooW...`.' },
  /** A peer ID is malformed. */
  ERR_BAD_PEER_ID: {
    status: 400,
    next: 'Use a peer ID such as `12D3KooW...`. List the peers with `ipfs-cluster-ctl peers ls`.'
  },
  /** The client received a truncated response, or a response that did not come from the REST API. */
  ERR_BAD_RESPONSE: {
    status: 0,
    next: 'Check that the host and port belong to the REST API, then check the log of the peer.'
  },
  /** A conflicting operation is in progress, or the peer has reached a limit on concurrent operations. */
  ERR_BUSY: { status: 409, next: 'Wait for the running operation to finish, or stop it.' },
  /** The configuration or identity of the peer is invalid. */
  ERR_CONFIG: { status: 500, next: 'Correct the setting in service.json, identity.json or the environment.' },
  /** Consensus has stopped on this peer, for example because its Raft log belongs to another cluster. */
  ERR_CONSENSUS_FAULT: {
    status: 503,
    next: 'Send the request to another peer. To repair this peer, follow the steps in the error message.'
  },
  /** The expiration time of a pin is in the past. */
  ERR_EXPIRED: { status: 500, next: 'Use an expiration time in the future, or omit it.' },
  /** The program cannot read or write a file in the peer directory. */
  ERR_FILE_ACCESS: {
    status: 500,
    next: 'Run the program as the user that owns the directory, or use a writable directory.'
  },
  /** A request to change the pinset was sent to a follower. */
  ERR_FOLLOWER_MODE: { status: 500, next: 'Followers are read-only. Send the request to a trusted peer.' },
  /** No peer sent the requested content in time. */
  ERR_CONTENT_UNAVAILABLE: {
    status: 504,
    next: 'Run `ipfs-cluster-ctl status` to find the peers that store the content, and start any that are down.'
  },
  /** The operating system reported an error while the peer was accessing its datastore. */
  ERR_DATASTORE: {
    status: 500,
    next: 'Check the disk and the permissions of the peer directory, then restart the peer.'
  },
  /**
   * The datastore is corrupted. At the next start, the peer keeps a backup of the corrupted directory and rebuilds the
   * datastore.
   */
  ERR_DATASTORE_CORRUPT: {
    status: 500,
    next:
      'Check the disk, then start the peer. It recovers the intact data and fetches the rest from other peers. If ' +
      'it reports lost pins, pin them again or restore an export with `ipfs-cluster-service state import FILE`.'
  },
  /** The disk that contains the datastore is full. */
  ERR_DATASTORE_FULL: {
    status: 507,
    next: 'Free up disk space, then retry. A running peer resumes automatically. No acknowledged change is lost.'
  },
  /** Another process has the datastore open. */
  ERR_DATASTORE_LOCKED: {
    status: 503,
    next: 'Stop the other ipfs-cluster-service process, or select a different peer directory with `--config`.'
  },
  /** The peer cannot migrate a datastore that the Go release wrote. */
  ERR_DATASTORE_UNREADABLE: {
    status: 503,
    next:
      'If other peers are running, start this peer to fetch the pinset from them. Otherwise, run the commands in ' +
      'the error message to migrate the pinset.'
  },
  /** The Go release has used another datastore after the migration, so each datastore lacks changes of the other. */
  ERR_DATASTORE_OUTDATED: {
    status: 500,
    next: 'Follow the steps in the error message. Then repeat the removals that you made with the Go release, and check the replication factors and expiries of the imported pins.'
  },
  /** A data directory is missing, outdated or from another peer, and no other peer can replace it. */
  ERR_STORE_LOST: {
    status: 500,
    next: 'Mount the right volume, or run the command in the error message to accept the loss.'
  },
  /** The datastore was written by a newer version of this program. */
  ERR_DATASTORE_VERSION: {
    status: 500,
    next: 'Upgrade to the version that wrote the datastore, or use a new peer directory.'
  },
  /** The IPFS node returned an error. */
  ERR_IPFS: { status: 500, next: 'Check the log of the IPFS node.' },
  /** The IPFS node rejected the credentials of the peer. */
  ERR_IPFS_AUTH: {
    status: 500,
    next:
      "Set `ipfs_connector.ipfshttp.auth_secret` to an `AuthSecret` in Kubo's `API.Authorizations` that allows " +
      '`/api/v0`.'
  },
  /** The embedded IPFS node failed to start. */
  ERR_IPFS_NODE_START: {
    status: 500,
    next: 'Check that no other process uses the address or directory, or change it under `ipfs_node` in service.json.'
  },
  /** A request to the IPFS node timed out. */
  ERR_IPFS_TIMEOUT: {
    status: 500,
    next: 'Check whether the IPFS node is overloaded, or increase the timeout under `ipfs_connector.ipfshttp`.'
  },
  /** The peer cannot connect to its IPFS node. */
  ERR_IPFS_UNAVAILABLE: {
    status: 500,
    next: 'Start the IPFS node, or correct `ipfs_connector.ipfshttp.node_multiaddress` in service.json.'
  },
  /** An IPFS node has a full disk or has reached its storage limit. */
  ERR_STORAGE_FULL: {
    status: 500,
    next: 'Free up disk space on the affected peer, increase its `limits.storage`, or add a peer.'
  },
  /** The configuration of the peer forbids removing pins from its IPFS node. */
  ERR_UNPIN_DISABLED: {
    status: 500,
    next: 'To allow unpinning, set `ipfs_connector.ipfshttp.unpin_disable` to false.'
  },
  /** An upload has omitted blocks, and none of its holders stores all of them. */
  ERR_BLOCKS_MISSING: { status: 422, next: 'Nothing was pinned. Add the content again.' },
  /** Uploaded blocks could not be stored on the IPFS nodes. */
  ERR_BLOCK_PUT: {
    status: 500,
    next: 'Check that the IPFS node is running and has free disk space, then add the content again.'
  },
  /** The content is on the denylist of the cluster, or in a `.deny` file of the peer. */
  ERR_DENIED: {
    status: 410,
    next: 'As an operator, find the entry with `ipfs-cluster-ctl denylist ls`, or check the `.deny` files of the peer.'
  },
  /** The CID is not on the denylist of the cluster. */
  ERR_NOT_DENIED: { status: 404, next: 'List the entries with `ipfs-cluster-ctl denylist ls`.' },
  /** Another process has locked the peer directory. */
  ERR_DIRECTORY_LOCKED: {
    status: 503,
    next: 'Stop the process that uses the directory, or select a different peer directory with `--config`.'
  },
  /** The request failed for a reason that has no specific code. */
  ERR_INTERNAL: {
    status: 500,
    next: 'Check the log of the peer. If the log does not explain the error, report a bug.'
  },
  /** The peer cannot listen on a configured address. */
  ERR_LISTEN: {
    status: 500,
    next:
      'Stop the process that uses the address, such as another daemon, or change the listen address in ' +
      'service.json.'
  },
  /** The peer does not permit this change. */
  ERR_FORBIDDEN: { status: 403, next: 'Use credentials that permit this change, or ask an administrator.' },
  /** The request exceeds a quota of the user. */
  ERR_QUOTA: { status: 403, next: 'Show your quotas with `ipfs-cluster-ctl whoami`.' },
  /** The client has sent too many requests in a short time, or its requests take too much memory. */
  ERR_RATE_LIMIT: { status: 429, next: 'Wait, and then retry with fewer or smaller requests.' },
  /** The requests of all clients together take too much memory. */
  ERR_OVERLOADED: { status: 503, next: 'Retry later, or use another peer.' },
  /** The peer rejects tokens, because it may have missed a revocation. */
  ERR_RECORDS_INCOMPLETE: {
    status: 503,
    next: 'Use another peer. An administrator can find the cause with `ipfs-cluster-ctl health checks`.'
  },
  /** The peer may lack pins or records that other peers store, so it refuses to create or restore a backup. */
  ERR_NOT_SYNCED: {
    status: 503,
    next: 'Start the peers that are down, or use another peer. Remove a lost peer with `ipfs-cluster-ctl peers rm PEER`.'
  },
  /** The peer cannot get a valid response from an OpenID Connect provider. */
  ERR_OIDC_PROVIDER: { status: 503, next: 'Check that the peer can reach the issuer URL in `access.oidc`.' },
  /** An application that embeds a peer did not provide a required component. */
  ERR_MISSING_COMPONENT: { status: 500, next: 'Pass the missing component when you create the peer.' },
  /** An application uses a feature of a library without its optional peer dependencies. */
  ERR_MISSING_DEPENDENCY: { status: 0, next: 'Install the packages that the error message lists.' },
  /** The requested file or path was not found. */
  ERR_NO_FILE: { status: 404, next: 'Check the path. To list a directory, use `GET /content/{cid}`.' },
  /** The Raft cluster has no leader, usually because it has lost quorum. You can still read the pinset. */
  ERR_NO_LEADER: {
    status: 500,
    next:
      'Start the peers that are down. Changes require more than half of the peers to be up. If too many peers are ' +
      'permanently lost, see `ipfs-cluster-service state raft force-new-cluster --help`.'
  },
  /** The operation requires an erasure-coded pin, but this pin is not erasure-coded. */
  ERR_NOT_CODED: {
    status: 404,
    next: 'List erasure-coded pins with `ipfs-cluster-ctl ec ls`. For other pins, use `ipfs-cluster-ctl status`.'
  },
  /** Too few peers are available to store the requested number of replicas or shards. */
  ERR_NOT_ENOUGH_PEERS: {
    status: 500,
    next:
      'Lower `--replication-min` or the number of shards, or start more peers. To see which peers can accept pins, run `ipfs-cluster-ctl ' +
      'health metrics freespace`.'
  },
  /** The request needs a component that is not running. */
  ERR_NOT_RUNNING: { status: 503, next: 'The peer is starting or shutting down. Retry when it is ready.' },
  /** The consensus component does not support the operation, or cannot perform it in its current state. */
  ERR_NOT_SUPPORTED: {
    status: 500,
    next: 'Check that the operation applies to the consensus mode (CRDT or Raft) and the current state of the peer.'
  },
  /** A peer rejected a call because it does not trust the calling peer. */
  ERR_NOT_TRUSTED: {
    status: 500,
    next: 'On the peer that rejected the call, run `ipfs-cluster-ctl peers set --trust PEER` with the ID of the calling peer.'
  },
  /** The requested content is not a UnixFS file or directory. */
  ERR_NOT_UNIXFS: {
    status: 400,
    next: 'You can download only files and directories. To download other data, run `ipfs-cluster-ctl get --car CID`.'
  },
  /** A pin name or metadata entry is not valid UTF-8. */
  ERR_NOT_UTF8: {
    status: 500,
    next: 'Send names and metadata as percent-encoded UTF-8, such as `K%C3%B6ln` instead of `K%F6ln`.'
  },
  /** CRDT clusters have no fixed member list, so `peers rm` accepts only a peer that is down. */
  ERR_PEER_REMOVAL: {
    status: 500,
    next: 'To remove a CRDT peer, move its pins with `ipfs-cluster-ctl peers drain PEER`, then stop its daemon. You can remove it once `ipfs-cluster-ctl overview` lists it as down.'
  },
  /** The peer cannot connect to another peer. */
  ERR_PEER_UNREACHABLE: {
    status: 500,
    next: 'Check that the other peer is running, uses the same cluster secret, and is listed in the peerstore file.'
  },
  /** The CID is already pinned with a type or mode that does not allow the change. */
  ERR_PIN_CONFLICT: { status: 500, next: 'Unpin the CID first, then pin it with the new options.' },
  /** The alias or the user accepts only encrypted content. */
  ERR_PLAINTEXT: { status: 403, next: 'Upload the content with `ipfs-cluster-ctl add --encrypt FILE`.' },
  /** The change conflicts with another owner of the CID: the operator, a user or an alias. */
  ERR_PIN_OWNED: { status: 409, next: 'Ask the owners that the message names to change or remove their pins.' },
  /** The content was never in the trash, or has been purged. */
  ERR_NOT_IN_TRASH: {
    status: 404,
    next: 'Check the CID with `ipfs-cluster-ctl trash ls`, and start peers that are down. Otherwise, add the content again.'
  },
  /** The pin belongs to sharded content and cannot be removed on its own. */
  ERR_SHARD_PIN: { status: 500, next: 'Unpin the root CID of the content, which also removes its shards.' },
  /** The pin queue of the peer is full. */
  ERR_PIN_QUEUE_FULL: {
    status: 500,
    next:
      'The peer retries automatically when the queue has space. To queue more pins, increase ' +
      '`pin_tracker.stateless.max_pin_queue_size`.'
  },
  /** The stored record of a pin cannot be decoded. */
  ERR_PIN_UNREADABLE: { status: 500, next: 'Pin the CID again to overwrite the corrupted record, or unpin it.' },
  /** A plugin failed to load or does not implement the required interface. */
  ERR_PLUGIN: {
    status: 500,
    next: 'Fix the plugin or remove it from service.json, then restart the peer. See docs/how-to/embedding.md.'
  },
  /** A placement policy is no longer at the version that the request expects. */
  ERR_POLICY_CHANGED: { status: 412, next: 'Read the policy again, and repeat your change.' },
  /** An option of a pin contradicts its placement policy. */
  ERR_POLICY_CONFLICT: { status: 400, next: 'Omit the option, or select another policy.' },
  /** Too few peers are available for the placement policy of a pin. */
  ERR_POLICY_UNSATISFIED: {
    status: 409,
    next: 'Start the peers that are down, add eligible peers, or change the policy. See `ipfs-cluster-ctl policy ls`.'
  },
  /**
   * The peer rejects changes, because the cluster does not trust it, it lacks a required feature, or its IPFS node
   * would publish private content.
   */
  ERR_PEER_EXCLUDED: { status: 503, next: 'Use another peer, and run `ipfs-cluster-ctl health checks` there.' },
  /** A peer directory or a backup uses a format or a feature of a newer version. */
  ERR_NEWER_FORMAT: { status: 400, next: 'Use the version in the error message, or a later one.' },
  /** A peer lacks a feature that `peers upgrade` would require. */
  ERR_UPGRADE_BLOCKED: { status: 409, next: 'Upgrade and start the peers in the error message, or remove them.' },
  /** The request needs a feature that the cluster does not require yet. */
  ERR_UPGRADE_NEEDED: { status: 409, next: 'Run `ipfs-cluster-ctl peers upgrade`, and try again.' },
  /** The loss of a block cannot be accepted, because a peer stores the block, or may store it. */
  ERR_LOSS_UNPROVEN: { status: 409, next: 'Start or remove the peer in the error message, and verify the pin again.' },
  /** An invitation is malformed, expired, already used or unknown. */
  ERR_BAD_INVITATION: { status: 400, next: 'Create a new invitation with `ipfs-cluster-ctl peers invite`.' },
  /** A new peer cannot connect to the peer that has invited it. */
  ERR_INVITER_UNREACHABLE: {
    status: 500,
    next: 'Check that the inviting peer is running and that no firewall blocks its port. If it has another address, for example behind NAT, pass that with --peers. The invitation is still valid.'
  },
  /** A placement policy cannot be removed while pins, users or other policies use it, or while it is the default. */
  ERR_POLICY_IN_USE: { status: 409, next: 'Remove the use that the error message names, and try again.' },
  /** The settings of a webhook are invalid, its name is in use, or the cluster has too many webhooks. */
  ERR_BAD_WEBHOOK: { status: 400, next: 'Fix the setting that the error message names.' },
  /** A webhook does not exist, or has not reached this peer. */
  ERR_UNKNOWN_WEBHOOK: { status: 404, next: 'List the webhooks with `ipfs-cluster-ctl webhook ls`.' },
  /** Another peer returned an error while it was handling a call. */
  ERR_RPC_REMOTE: { status: 500, next: 'Check the log of the peer that returned the error.' },
  /** Another peer does not support a call or cannot decode it. */
  ERR_RPC_SERVER: {
    status: 500,
    next: 'The peers may be incompatible. Compare `ipfs-cluster-ctl version` on both peers.'
  },
  /** Too few shards are available to read or rebuild erasure-coded content. */
  ERR_SHARDS_LOST: { status: 500, next: 'Start the peers that store the missing shards, or add the content again.' },
  /** Erasure-coded content was written by a newer version, and is left as it is. */
  ERR_ERASURE_FORMAT: { status: 500, next: 'Upgrade this peer, or send the request to a peer with the newer version.' },
  /** A missing shard is not being rebuilt, because its peer is under maintenance. */
  ERR_SHARD_EXPECTED: {
    status: 500,
    next:
      'Wait until the peer is back up. To rebuild the shard instead, end the maintenance with `ipfs-cluster-ctl ' +
      'peers maintenance --cancel`.'
  },
  /** The peer is shutting down. */
  ERR_SHUTTING_DOWN: { status: 500, next: 'Restart the peer, or send the request to another peer.' },
  /** The connection to another peer was interrupted during a call. */
  ERR_STREAM: { status: 500, next: 'Retry the request. If the connection fails again, check the logs of both peers.' },
  /** A request tried to start or end a maintenance, cordon or drain, but the peer is in a conflicting state. */
  ERR_SCHEDULING_CONFLICT: { status: 409, next: 'End the state that the error message names.' },
  /** Too many peers are under maintenance, cordoned, drained or lost. */
  ERR_SCHEDULING_LIMIT: {
    status: 500,
    next: 'List the peers with `ipfs-cluster-ctl peers maintenance`. For those that no longer exist, run `peers maintenance`, `peers cordon` or `peers drain` with `--cancel`.'
  },
  /** The request did not finish within its timeout. */
  ERR_TIMEOUT: { status: 0, next: 'Increase the timeout, or check whether the peer is overloaded.' },
  /** An input exceeds one of the [limits](limits.md). */
  ERR_TOO_LARGE: { status: 413, next: 'Shorten or split the input that the error message names.' },
  /** The TLS handshake failed, or the client does not trust the server certificate. */
  ERR_TLS: {
    status: 0,
    next:
      'To trust a private CA, set `SSL_CERT_FILE` to its certificate. To skip verification, use ' +
      '`--no-check-certificate`. If the server does not use TLS, use `--force-http`.'
  },
  /** The peer cannot load its TLS certificate or private key. */
  ERR_TLS_FILES: {
    status: 500,
    next: 'Set `ssl_cert_file` and `ssl_key_file` to a matching pair of PEM files that the peer can read.'
  },
  /** The API credentials are missing or invalid. */
  ERR_UNAUTHORIZED: {
    status: 401,
    next: 'Pass the API credentials with `--basic-auth user:password` or `--token`, or run `ipfs-cluster-ctl login`. On the machine of the peer, its own account needs none: omit `--host`, and set `IPFS_CLUSTER_PATH` if the peer has another directory than `~/.ipfs-cluster`. That account creates tokens with `user add` and `token add`.'
  },
  /** The specified peer is not a member of the cluster. */
  ERR_UNKNOWN_PEER: { status: 404, next: 'List the peers with `ipfs-cluster-ctl peers ls`.' },
  /** The specified token does not exist, or belongs to another user. */
  ERR_UNKNOWN_TOKEN: { status: 404, next: 'List the tokens with `ipfs-cluster-ctl token ls`.' },
  /** The alias or the version does not exist, the alias has no current version, or it has not reached this peer yet. */
  ERR_UNKNOWN_ALIAS: { status: 404, next: 'List the aliases with `ipfs-cluster-ctl alias ls`.' },
  /** The placement policy does not exist, was removed, or has not reached this peer yet. */
  ERR_UNKNOWN_POLICY: { status: 400, next: 'List the policies with `ipfs-cluster-ctl policy ls`.' },
  /** The specified user does not exist, or was removed. */
  ERR_UNKNOWN_USER: { status: 404, next: 'List the users with `ipfs-cluster-ctl user ls`.' },
  /** The client cannot connect to the REST API. */
  ERR_UNREACHABLE: {
    status: 0,
    next:
      'Check that the daemon is running and that the host and port belong to its REST API. The daemon takes a few ' +
      'seconds to start.'
  },
  /** The client cannot read the data that it is uploading. */
  ERR_UNREADABLE: { status: 0, next: 'Check that the files you are uploading exist and are readable.' },
  /** Two peers cannot connect because their cluster secrets differ. */
  ERR_WRONG_SECRET: {
    status: 500,
    next: 'Set the same secret on all peers, in `cluster.secret` or `CLUSTER_SECRET`, then restart them.'
  }
} as const satisfies Record<string, ErrorKind>

/** The response header, or trailer, in which the HTTP APIs send the code of an error. */
export const ERROR_CODE_HEADER = 'X-Error-Code'

/** Code of a failure. */
export type ErrorCode = keyof typeof ERRORS

/**
 * A failure with a stable code. If the Go release reports the same failure, the message is identical, because clients
 * match it.
 *
 * @example
 * throw new ClusterError('ERR_NOT_PINNED', 'pin is not part of the pinset')
 */
export class ClusterError extends Error {
  readonly code: ErrorCode
  /** HTTP status of the response; 0 if the failure happened in a client. */
  readonly status: number

  constructor(code: ErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'ClusterError'
    this.code = code
    this.status = ERRORS[code].status
  }

  /** Suggested fix. */
  get next(): string {
    return ERRORS[this.code].next
  }
}

/** The codes whose messages give no next step, mostly because the Go release defines them. */
export const HINTED_CODES: readonly ErrorCode[] = [
  'ERR_NOT_PINNED',
  'ERR_NOT_ENOUGH_PEERS',
  'ERR_BAD_REPLICATION_FACTOR',
  'ERR_PIN_CONFLICT',
  'ERR_PIN_UNREADABLE',
  'ERR_CONTENT_UNAVAILABLE',
  'ERR_UNKNOWN_USER',
  'ERR_UNKNOWN_TOKEN',
  'ERR_NO_ROUTE',
  'ERR_FOLLOWER_MODE',
  'ERR_PEER_REMOVAL',
  'ERR_IPFS_UNAVAILABLE',
  'ERR_TLS_REQUIRED',
  'ERR_UNAUTHORIZED'
]
