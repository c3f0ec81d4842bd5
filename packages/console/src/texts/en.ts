import type { TrackerStatus } from '@ipfs-cluster/api'
import { formatCount } from './format.ts'

/** `1 pin`, `12,400 pins`. */
function count(number: number, one: string, many: string): string {
  return `${formatCount(number)} ${number === 1 ? one : many}`
}

function pins(number: number): string {
  return count(number, 'pin', 'pins')
}

function pinsAre(number: number): string {
  return count(number, 'pin is', 'pins are')
}

const statuses: Record<TrackerStatus, string> = {
  undefined: 'unknown',
  cluster_error: 'peer unreachable',
  pin_error: 'failed',
  unpin_error: 'unpin failed',
  pinned: 'pinned',
  pinning: 'pinning',
  unpinning: 'unpinning',
  unpinned: 'not pinned',
  remote: 'not allocated',
  pin_queued: 'queued',
  unpin_queued: 'unpin queued',
  sharded: 'sharded',
  unexpectedly_unpinned: 'missing from IPFS node'
}

const PEER_STATES: Readonly<Record<string, string>> = { up: 'up', unreachable: 'unreachable', down: 'down' }

const SCHEDULING_LABELS: Readonly<Record<string, string>> = {
  maintenance: 'under maintenance',
  cordon: 'cordoned',
  drain: 'drained',
  lost: 'never seen'
}

/** All texts of the console. Another language has the same members. */
export const en = {
  actions: 'Actions',
  create: 'Create',
  edit: 'Edit',
  remove: 'Remove',
  removeNamed: (name: string) => `Remove ${name}?`,
  truncated: (number: number, command: string) =>
    `Showing the first ${formatCount(number)}. To list all, run: ipfs-cluster-ctl ${command}`,
  formats: {
    duration: 'Enter a duration with a unit, such as 30m, 12h or 90d.',
    size: 'Enter a size, such as 500MB or 2TiB.'
  },
  cancel: 'Cancel',
  close: 'Close',
  loading: 'Loading…',
  noResponse: 'Cannot connect to this peer. Restart it, or open the console of another peer.',
  skip: 'Skip to content',
  timeout: 'The peer took too long to respond. Try again, or check its log.',
  shownAsOf: (age: string) => `Last update: ${age}.`,
  asOf: (age: string) => `as of ${age}`,
  replicasOf: (there: number, wanted: number) => `${there} of ${wanted}`,
  statuses,
  peerState: (state: string) => PEER_STATES[state] ?? state,
  schedulingStates: (schedulingState: string) => SCHEDULING_LABELS[schedulingState] ?? schedulingState,
  logOut: 'Log out',
  screens: {
    overview: 'Overview',
    pins: 'Pins',
    add: 'Add',
    problems: 'Problems',
    peers: 'Peers',
    rebalancing: 'Rebalancing',
    logs: 'Logs',
    settings: 'Settings',
    aliases: 'Aliases',
    policies: 'Policies',
    denylist: 'Denylist',
    trash: 'Trash',
    topology: 'Topology',
    users: 'Users',
    tokens: 'Tokens',
    webhooks: 'Webhooks'
  },
  login: {
    title: 'Log in',
    user: 'Username',
    password: 'Password or token',
    provider: (name: string) => `Continue with ${name}`,
    notRevoked: 'You are logged out, but the peer did not revoke the session. Run ipfs-cluster-ctl token revoke.',
    action: 'Log in',
    refused: 'Incorrect username or password.',
    hint: 'A token needs no username. Passwords are set in restapi.basic_auth_credentials in service.json.',
    expired: 'Your session has expired',
    kept: 'Log in to continue. If you use a password or token, your uploads and unsaved changes are kept.',
    repeat: 'Your session has expired. Log in and try again.'
  },
  size: {
    title: 'Size',
    unknown: 'unknown',
    total: (size: string) => `${size} pinned`,
    unknownPins: (number: number) => `${pins(number)} of unknown size`
  },
  usage: {
    bytes: 'Storage',
    knownBytes: 'Storage, without pins in progress',
    pins: 'Pins',
    inProgress: 'In progress',
    of: (used: string, quota: string) => `${used} of ${quota}`,
    unlimited: (used: string) => `${used} (no quota)`
  },
  verdicts: {
    empty: 'Nothing is pinned yet.',
    safe: (number: number) => `${pinsAre(number)} fully replicated.`,
    reduced: (number: number) => `${pins(number)} ${number === 1 ? 'has' : 'have'} fewer replicas than desired.`,
    uncertain: (number: number) => `The replica count of ${pins(number)} is unknown.`,
    atRisk: (number: number) => `${pinsAre(number)} under-replicated.`,
    unavailable: (number: number) => `${pinsAre(number)} unavailable.`
  },
  lacking: {
    unavailable: (number: number) => `${pins(number)} unavailable`,
    under_replicated: (number: number) => `${pins(number)} under-replicated`,
    reduced: (number: number) => `${pins(number)} with fewer replicas than desired`,
    uncertain: (number: number) => `${pins(number)} with an unknown replica count`
  },
  overview: {
    start: 'Add a file, or pin content by its CID',
    showProblems: 'Show problems',
    peersUp: (up: number, all: number) => `${up} of ${count(all, 'peer', 'peers')} up`,
    pinsWithReplicas: (number: number, replicas: number) =>
      `${pins(number)} with ${count(replicas, 'replica', 'replicas')}`,
    pinsEverywhere: (number: number) => `${pins(number)} on every peer`,
    clocks: (difference: string) =>
      `Clock skew: this computer and the peer differ by ${difference}. Synchronize their clocks.`
  },
  checks: {
    title: 'Health checks',
    passed: (number: number) => `${count(number, 'check', 'checks')} passed`,
    advice: 'How to fix it',
    none: 'No problems found.',
    noneOfPeer: 'No failing check names this peer.'
  },
  work: {
    title: 'In progress',
    nothing: 'The cluster is idle.',
    pins: (number: number) => `${pins(number)} in progress or queued`,
    repair: (done: number, left: number) =>
      `Replacing lost replicas: ${formatCount(done)} done, ${formatCount(left)} left`,
    rebalance: (done: number, total: number) => `Rebalancing: ${formatCount(done)} of ${formatCount(total)} pins moved`,
    sync: (missing: number) => `Fetching changes from other peers: ${formatCount(missing)} missing`,
    drain: (name: string, left: number) => `Draining ${name}: ${pins(left)} left`,
    estimate: (rate: number, end: string) => `${formatCount(rate)} per minute, done ${end}`,
    noEstimate: 'No progress measured yet'
  },
  peers: {
    name: 'Peer',
    state: 'State',
    space: 'Used space',
    pins: 'Pins',
    inProgress: 'Queue',
    failed: 'Failed',
    version: 'Version',
    ipfs: 'IPFS node',
    manage: 'Manage',
    manageNamed: (name: string) => `Manage ${name}`,
    used: (used: string, total: string) => `${used} of ${total}`,
    usedWithoutLimit: (used: string) => `${used}, no limit`,
    distrusts: (names: readonly string[]) => `ignores changes from ${names.join(', ')}`
  },
  membership: {
    level: 'Trust',
    levels: { trusted: 'trusted', follower: 'follower', untrusted: 'not trusted', revoked: 'revoked' },
    invite: 'Invite a peer',
    invited: 'Invitation created.',
    asFollower: 'As a follower, which cannot change pins',
    runBefore: (time: string) => `Run this command on the new machine before ${time}. It contains the cluster secret.`,
    tag: 'Edit tags',
    tagTitle: (name: string) => `Tags of ${name}`,
    tagHint: 'Such as region=eu, separated by spaces. A removed tag returns to its value in service.json.',
    tagged: 'Tags saved.',
    trust: 'Trust peer',
    trustTitle: (name: string) => `Trust ${name}?`,
    trustMeaning: 'The peer can then change all pins and users. Any peer can claim a name, so verify its ID:',
    trusted: 'The peer is now trusted.',
    revoke: 'Never trust this peer again (a production cluster always does that)'
  },
  losses: {
    title: 'If it fails',
    none: 'no pins affected',
    unknown: 'unknown',
    underReplicated: (number: number) => `${pins(number)} would be under-replicated`,
    unavailable: (number: number) => `${pins(number)} would be unavailable`
  },
  manage: {
    title: (name: string) => `Manage ${name}`,
    duration: 'Duration (optional), such as 2h or 3d',
    actions: {
      maintenance: 'Start maintenance',
      cordon: 'Cordon',
      drain: 'Drain',
      uncordon: 'Return to service'
    },
    meanings: {
      maintenance: (number: number) => `While the peer is down, its ${pinsAre(number)} not reallocated.`,
      cordon: (number: number) => `The peer keeps its ${pins(number)} but receives no new pins.`,
      drain: (number: number) => `Moves ${pins(number)} to other peers so that you can remove this peer.`,
      uncordon: () => 'The peer receives new pins again. Pins that have moved do not move back.'
    },
    done: {
      maintenance: (name: string) => `${name} is under maintenance.`,
      cordon: (name: string) => `${name} is cordoned.`,
      drain: (name: string) => `${name} is being drained. See Rebalancing for progress.`,
      uncordon: (name: string) => `${name} is back in service.`
    }
  },
  effects: {
    whileOff: 'While the peer is down:',
    drain: (number: number, peers: number, free: string, used: string) =>
      `${pins(number)} (up to ${used}) will move to ${count(peers, 'peer', 'peers')} with ${free} free.`,
    stuck: (number: number) =>
      `${pins(number)} cannot move: all other peers already have a replica. Add a peer or use fewer replicas.`,
    full: 'The other peers do not have enough space. Add a peer or remove some pins.',
    beforeDrained: 'If you stop the peer before the drain finishes:'
  },
  pins: {
    name: 'Name',
    replicas: 'Replicas',
    created: 'Added',
    cid: 'CID',
    unnamed: 'unnamed',
    none: 'No pins found.',
    search: 'Name, CID or metadata (key=value)',
    find: 'Search',
    silent: (names: readonly string[]) => `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} unreachable`,
    all: 'Show all pins',
    pages: 'Pages',
    first: 'First page',
    back: 'Back',
    next: 'Next page',
    add: 'Add content',
    owner: 'Owner',
    policy: 'Policy',
    empty: 'There are no pins yet. Upload a file, or pin content by its CID.'
  },
  pin: {
    badCid: 'This is not a valid CID.',
    notPinned: 'This CID is not in the pinset.',
    why: 'Reason',
    retry: 'Retry',
    retried: 'Retrying failed replicas.',
    change: 'Edit…',
    changeTitle: 'Edit pin',
    changed: 'Pin updated.',
    save: 'Save',
    remove: 'Unpin',
    removeTitle: 'Unpin this content?',
    removeMeaning: 'All peers may delete their replicas. If the trash is enabled, you can restore the pin until then.',
    removed: 'Pin removed.',
    created: 'Added',
    expires: 'Expires',
    never: 'never',
    wantedReplicas: 'Desired replicas',
    everywhere: 'on every peer',
    range: (min: number, max: number) => (min === max ? formatCount(max) : `${min} to ${max}`),
    fields: {
      name: 'Name',
      min: 'Minimum replicas',
      max: 'Maximum replicas',
      expiry: 'Expires',
      metadata: 'Metadata'
    },
    clash: (field: string, value: string) =>
      `The pin changed while you were editing: “${field}” is now “${value}”. Save again to overwrite it.`,
    everywhereHint: 'Set both to -1 to pin on every peer.',
    metadataHint: 'Enter one key=value pair per line.',
    blocks: (blocks: string) => `${blocks} blocks so far`,
    nextTry: (when: string) => `next attempt ${when}`,
    allocator: 'Allocator details',
    force: 'Also remove it for all users and aliases',
    keptFor: (owners: string) => `The content stays pinned for ${owners}.`
  },
  content: {
    title: 'Content',
    empty: 'The directory is empty.',
    image: 'Content of this pin',
    first: (size: string) => `Showing the first ${size}.`,
    firstEntries: (number: number) => `Showing the first ${formatCount(number)} entries.`,
    other: (command: string) => `No preview is available. To download the file, run: ${command}`,
    gateway: 'Open in the gateway',
    path: 'Path',
    root: 'Root',
    notStored: 'No running peer has this content, so there is no preview.'
  },
  coded: {
    title: (number: number) => `${count(number, 'erasure-coded pin', 'erasure-coded pins')} at risk`,
    states: {
      healthy: 'erasure-coded, healthy',
      degraded: 'erasure-coded, degraded',
      unreadable: 'erasure-coded, unreadable'
    },
    crowded: (tolerated: number, promised: number) => `tolerates ${tolerated} of ${promised} peer failures`,
    margin: (margin: number) =>
      margin < 0 ? 'cannot be read until peers are back up' : `can lose ${count(margin, 'more shard', 'more shards')}`
  },
  problems: {
    none: 'No pins have failed or lost a replica.',
    all: (number: number) => `Show all ${formatCount(number)}`,
    failed: (number: number) => `${pins(number)} failed`,
    failedOn: 'Failed on',
    first: (number: number) => `Showing the first ${formatCount(number)} failed pins.`,
    retry: 'Retry',
    retried: (number: number) => `${pins(number)} will be retried.`,
    more: (number: number) => `and ${formatCount(number)} more`
  },
  add: {
    drop: 'Drop files or directories here',
    files: 'Choose files',
    directory: 'Choose a directory',
    size: 'Size',
    waiting: 'waiting',
    building: 'storing blocks',
    sent: (share: string) => `${share} sent`,
    forget: 'Hide',
    removeNamed: (name: string) => `Cancel or hide ${name}`,
    retry: 'Retry',
    retryNamed: (name: string) => `Retry ${name}`,
    changed: (name: string) => `${name} was not added because it changed after you chose it. Choose it again.`,
    changedMeanwhile: (name: string) => `${name} changed during the upload and may be inconsistent. Choose it again.`,
    pinTitle: 'Pin content from the IPFS network',
    path: 'CID or path',
    pin: 'Pin',
    pinned: 'Pin added. The peers are fetching the content.',
    uploadTitle: 'Upload'
  },
  rebalancing: {
    rebalance: 'Balance storage across peers',
    plan: 'Create plan',
    planned: 'Review the plan. No pins have moved yet.',
    balanced: 'Storage is balanced. There is nothing to move.',
    blocked: (number: number) =>
      `${count(number, 'policy violation', 'policy violations')} cannot be corrected. Add eligible peers, or change the policy.`,
    policy: (name: string) => `policy ${name}`,
    addReplica: 'Add a replica on',
    removeReplica: 'Remove the replica on',
    setFactors: 'Change the replication factors',
    before: 'Now',
    after: 'After',
    moveCount: (number: number) => `${pins(number)} to move. Each old replica is kept until the new replica is pinned.`,
    shown: (number: number) => `Show ${count(number, 'move', 'moves')}`,
    apply: 'Start rebalancing',
    started: 'Rebalancing started.',
    stop: 'Stop',
    stopped: 'Rebalancing stopped.',
    last: (done: number, total: number, failed: number) => `Last run: ${done} of ${total} moved, ${failed} failed.`,
    drains: 'Drains',
    drained: 'drained, safe to remove',
    left: (number: number) => `${pins(number)} left`,
    lead: 'Move pins to balance storage and to correct policy violations. You review the plan first.'
  },
  logs: {
    find: 'Level, component or text',
    time: 'Time (UTC)',
    level: 'Level',
    component: 'Component',
    message: 'Message',
    hint: (component: string) => `To show API requests, search for ${component}.`,
    levels: 'Change log levels',
    levelsHint: 'Changes last until the peer restarts.',
    all: 'All components',
    setLevel: 'Set',
    levelSet: (component: string, level: string) => `${component}: ${level}`,
    lead: 'The live log of this peer. The page of each peer shows its own log.'
  },
  settings: {
    console: 'Console',
    language: 'Language',
    theme: 'Theme',
    themes: { '': 'System', light: 'Light', dark: 'Dark' },
    shortcuts: 'Keyboard shortcuts',
    peer: 'This peer',
    find: 'Search',
    setting: 'Setting',
    value: 'Value',
    origin: 'Set by',
    hidden: 'hidden',
    gateway: 'Gateway for links'
  },
  keys: {
    title: 'Keyboard shortcuts',
    search: 'Search pins',
    rows: 'Next or previous row',
    open: 'Open the selected row',
    go: (screen: string) => `Go to ${screen}`,
    help: 'Show keyboard shortcuts'
  },
  sections: {
    status: 'Status',
    content: 'Content',
    cluster: 'Cluster',
    administration: 'Administration'
  },
  secret: {
    once: 'Copy the secret now. It is not shown again.',
    label: 'Secret',
    command: 'Command'
  },
  health: {
    title: 'Pins by health',
    kinds: {
      safe: 'healthy',
      reduced: 'with reduced redundancy',
      uncertain: 'unknown',
      atRisk: 'under-replicated',
      unavailable: 'unavailable'
    }
  },
  capacity: {
    title: 'Storage used',
    of: (share: string, total: string, free: string) => `${share} of ${total} · ${free} free`,
    unlimited: 'No storage limit',
    without: (number: number) => `Excludes ${count(number, 'peer', 'peers')} that did not report.`
  },
  trends: {
    title: 'Trends',
    range: 'Period',
    ranges: { hour: 'Last hour', day: 'Last day' },
    figures: { pins: 'Pins', bytes: 'Storage used', queued: 'Queue', failed: 'Failures', degraded: 'Pins to repair' },
    summary: (title: string, min: string, max: string) => `${title}: minimum ${min}, maximum ${max}`,
    none: 'The charts appear within a minute after the peer starts.',
    noneOfPeer: 'This peer has reported no figures yet. Go peers and followers report none.',
    omitted: (peers: number) =>
      `At times, ${count(peers, 'peer', 'peers')} reported no figures. The storage, queue and failures of those times are lower bounds.`
  },
  timeline: {
    title: 'Events',
    none: 'No events yet. Changes of peers, health checks and aliases appear here.',
    older: (number: number) => `${count(number, 'older event', 'older events')}`,
    noneOfPeer: 'No recent events concern this peer.'
  },
  remedies: {
    open: (name: string) => `Open ${name}`,
    drain: (name: string) => `Drain ${name}…`,
    partly: (reasons: string) => `The action did not complete everywhere: ${reasons}`,
    waiting: 'a shard is on a peer under maintenance',
    retry: {
      label: 'Retry all',
      title: 'Retry all failed pins?',
      meaning: 'All peers retry their failed pins and unpins now.',
      done: 'Retrying all failed pins.'
    },
    rebuild: {
      label: 'Rebuild shards',
      title: 'Rebuild the lost shards?',
      meaning:
        'Running peers rebuild the lost shards from the remaining ones. This reads the content over the network.',
      done: 'The rebuild has finished.'
    },
    collect: {
      label: 'Collect garbage',
      title: 'Collect garbage on all IPFS nodes?',
      meaning: 'The IPFS nodes delete all blocks that no pin references.',
      done: 'Garbage collection has finished.'
    },
    verify: {
      label: 'Verify and repair',
      title: 'Verify all pins?',
      meaning:
        'The peers read all content, and repair damaged blocks. Keep this page open until they finish, which can take hours.',
      done: 'All replicas are intact.'
    },
    acceptLoss: {
      label: 'Accept the loss',
      title: 'Skip the missing changes?',
      meaning:
        'The peer that serves this page stops waiting for changes that no connected peer has. Do this only if the peers with those changes are permanently lost.',
      done: 'The missing changes were skipped.'
    }
  },
  topology: {
    lead: 'Peers by tag, with their state, storage and connections.',
    groupBy: 'Group by tag',
    untagged: 'Without this tag',
    select: 'Select a peer to see what its loss would cost.',
    connections: 'Connections',
    allLinks: 'Connected to all running peers',
    unknownLinks: 'Its connections are unknown',
    missingLinks: (names: string) => `Not connected to ${names}`,
    full: (share: string) => `${share} full`
  },
  peer: {
    details: 'Details',
    tags: 'Tags',
    lastSeen: (age: string) => `last seen ${age}`,
    unknown: 'This peer is not a member of the cluster.',
    showPins: 'Show pins',
    noLog: 'The log is available only while the peer is up.',
    remove: 'Remove peer',
    removeTitle: (name: string) => `Remove ${name} from the cluster?`,
    removed: (name: string) => `${name} was removed.`,
    removeFromRaft: 'The peer leaves the Raft cluster and shuts down. It must join again to return.',
    removeFromCrdt: 'The cluster stops reporting this peer. A peer that is up can be removed only by revoking it.',
    notDrained: (number: number) =>
      `The peer is not drained, and has ${pins(number)}. Drain it first to keep all replicas.`
  },
  filters: {
    any: 'Any',
    states: {
      failed: 'Failed',
      unavailable: 'Unavailable',
      under_replicated: 'Under-replicated',
      reduced: 'Fewer replicas than desired',
      uncertain: 'Unknown'
    }
  },
  bulk: {
    select: (name: string) => `Select ${name}`,
    selectAll: 'Select all pins on this page',
    selected: (number: number) => `${pins(number)} selected`,
    clear: 'Clear selection',
    editTitle: (number: number) => `Edit ${pins(number)}`,
    editHint: 'Empty fields keep the value of each pin. Metadata is added to the existing entries.',
    unchanged: 'Unchanged',
    nothing: 'Fill in at least one field.',
    edited: (number: number) => `${pins(number)} updated.`,
    unpinTitle: (number: number) => `Unpin ${pins(number)}?`,
    unpinned: (number: number) => `${pins(number)} removed.`,
    failed: (failed: number, total: number) => `The action failed for ${formatCount(failed)} of ${pins(total)}.`
  },
  shards: {
    title: 'Shards',
    code: (data: number, parity: number) => `${data} data and ${parity} parity shards per group`,
    stored: (stored: number, all: number) => `${stored} of ${count(all, 'shard', 'shards')} stored`,
    legend: 'D: data shard. P: parity shard. I: index shard, which lists the blocks of its group.'
  },
  addOptions: {
    title: 'Options',
    protection: 'Redundancy',
    byDefault: 'Default of the cluster',
    policy: (name: string) => `Policy ${name}`,
    replicas: 'Number of replicas',
    alias: 'Alias (optional)',
    hint: 'The options apply to content that you add from now on. With an alias, each upload becomes its new version.',
    uploadsOnly:
      'Erasure coding applies only to uploads. To convert pinned content, choose a policy with erasure coding.'
  },
  redundancies: {
    standard: 'Erasure coding, survives 2 failures',
    strong: 'Erasure coding, survives 3 failures',
    max: 'Erasure coding, survives 4 failures'
  },
  users: {
    lead: 'Users log in with tokens. Quotas apply to the role “user”.',
    none: 'There are no users. Add one for each person or program that needs its own pins, quota or role.',
    add: 'Add user',
    added: 'User added. Create a token so that the user can log in.',
    editTitle: (name: string) => `Edit ${name}`,
    saved: 'User updated.',
    role: 'Role',
    roles: {
      user: 'manages their own pins',
      viewer: 'reads the state of the cluster',
      operator: 'manages all pins and peers',
      admin: 'also manages users'
    },
    maxBytes: 'Storage quota',
    maxPins: 'Pin quota',
    quotaHint: 'Give the storage with a unit, such as 10GB. Enter 0 for no limit.',
    quotaIgnored: 'Quotas and policies have no effect for this role. They apply only to the role “user”.',
    allowedPolicies: 'Other allowed policies, separated by commas',
    encrypt: 'Encrypt by default in “ipfs-cluster-ctl add”. The console and other clients do not encrypt',
    removeMeaning: 'All tokens of the user stop working, and the name stays reserved.',
    unpin: (number: number) => `Also unpin the content of the user (${pins(number)})`,
    revokeCreated: 'Also revoke the tokens, public keys and webhooks that the user has created for others',
    removed: 'User removed.',
    promotion: {
      operator: 'An operator can remove every pin and every peer.',
      admin: 'An administrator can remove every pin, peer and user, including you.'
    }
  },
  keysOf: {
    label: 'Public keys',
    title: (name: string) => `Public keys of ${name}`,
    hint: 'Enter one age recipient per line. Others encrypt content for this user to these keys.',
    saved: 'Public keys saved.'
  },
  tokens: {
    lead: 'Tokens give programs and people access to the APIs.',
    none: 'There are no tokens. Each token belongs to a user.',
    forUser: 'Create a token for a user',
    add: 'New token',
    titleOf: (name: string) => `New token for ${name}`,
    added: 'Token created.',
    user: 'User',
    scope: 'Scope',
    scopes: {
      full: 'everything that the role permits',
      'read-only': 'no changes',
      'add-only': 'uploads only',
      deploy: 'uploads and aliases'
    },
    lifetime: 'Lifetime',
    active: 'active',
    current: 'this session',
    expired: 'expired',
    revokedState: 'revoked',
    revoke: 'Revoke',
    revokeTitle: (name: string) => `Revoke ${name}?`,
    revokeMeaning: 'The token and its sessions stop working on all peers. This cannot be undone.',
    endsSession: 'This also ends your current session.',
    revoked: 'Token revoked.',
    lifetimeHint: 'For example 12h or 90d. Leave it empty for the longest possible lifetime.',
    confirm: 'Your password or token',
    confirmHint: 'Without it, the new token expires with your session, within 12 hours.'
  },
  policies: {
    lead: 'Policies decide how many replicas a pin has, and which peers may store them.',
    none: 'There are no policies. Add one to keep replicas in a region, or to spread them across sites.',
    add: 'Add policy',
    editTitle: (name: string) => `Edit policy ${name}`,
    rules: 'Rules',
    peers: 'Eligible peers',
    isDefault: 'default',
    compliant: 'no violations',
    unsatisfiable: 'cannot be satisfied',
    violations: (number: number) => count(number, 'violation', 'violations'),
    require: 'Required tags',
    forbid: 'Forbidden tags',
    spreadTag: 'Spread across tag',
    spreadAtLeast: 'Minimum different values',
    spreadOver: (number: number, tag: string) => `Spread across at least ${number} values of ${tag}`,
    after: (age: string, name: string) => `After ${age}: policy ${name}`,
    advanced: 'Transitions and trust',
    afterAge: 'Transition after',
    afterPolicy: 'Next policy',
    changesPerHour: 'Transitions per hour',
    allowUntrusted: 'Accept the tags of untrusted peers',
    dryRun: 'Dry run',
    apply: 'Apply',
    applied: 'Policy applied. Existing pins move when you rebalance.',
    eligible: (number: number) => `Dry run: ${count(number, 'peer is', 'peers are')} eligible.`,
    noMoves: 'No existing pin needs to move.',
    moves: (number: number, size: string, isComplete: boolean) =>
      `Rebalancing would make ${isComplete ? '' : 'more than '}${count(number, 'move', 'moves')} (${size}).`,
    conflict: 'Nothing was saved, because another version of this policy exists. To replace it, repeat the dry run.',
    removedMeanwhile:
      'Nothing was saved, because the policy was removed meanwhile. To create it again, repeat the dry run.',
    theirs: 'Version that you would replace',
    setDefault: 'Make default',
    unsetDefault: 'Unset default',
    defaultMeaning: 'The default policy applies to new pins that specify neither a policy nor a number of replicas.',
    defaultSaved: 'Default policy changed.',
    removeMeaning: 'You can remove a policy only if it is not in use.',
    removed: 'Policy removed.',
    nameTaken: 'A policy with this name exists. Choose another name, or edit that policy.'
  },
  aliases: {
    lead: 'An alias is a stable name for changing content, such as a website.',
    none: 'There are no aliases. Deploy a version, or enter an alias when you upload a directory.',
    current: 'Current version',
    newest: 'Newest version',
    deployed: 'Deployed',
    versions: 'Versions',
    description: 'Description',
    states: {
      current: 'current',
      pending: 'pending',
      retrying: 'retrying',
      previous: 'previous',
      failed: 'failed'
    } as Readonly<Record<string, string>>,
    keeps: (number: number) => `This alias keeps ${count(number, 'version', 'versions')}.`,
    deploy: 'Deploy a version',
    uploadHint: 'To deploy local files, use the Add screen.',
    deploying: 'Version added. The alias switches when the content is replicated.',
    rollBack: 'Roll back',
    rollBackTitle: (name: string, version: string) => `Roll back ${name} to version ${version}?`,
    rollBackMeaning:
      'This adds a version with the earlier content. Visitors get it as soon as its replicas are confirmed.',
    rolledBack: 'Rollback started.',
    removeMeaning: 'Sites that use this alias stop working, and all its versions are unpinned.',
    removed: 'Alias removed.'
  },
  trash: {
    lead: 'Peers keep removed pins for the period in cluster.trash_retention, unless they need the disk space.',
    none: 'The trash is empty.',
    removed: 'Removed',
    due: 'Deletion',
    restore: 'Restore',
    restoreNamed: (name: string) => `Restore ${name}?`,
    restoreMeaning: 'The pin returns with its options and owners. An expiry that has passed is removed.',
    restored: 'Pin restored.',
    empty: 'Empty trash',
    emptyMeaning: 'This permanently deletes the removed pins of all owners.',
    emptied: 'Trash emptied.'
  },
  denylist: {
    lead: 'The cluster refuses to pin and to serve these CIDs. Rules from .deny files are not listed.',
    none: 'No content is denied.',
    add: 'Deny content',
    reasonHint: 'Users do not see the reason.',
    unpin: 'Also unpin the content, so that the peers can delete it',
    added: 'Content denied.',
    stillPinned: (number: number) => `The content is denied, but still stored: ${pinsAre(number)} not removed.`,
    removeMeaning: 'The cluster accepts and serves this content again. Removed pins are not restored.',
    removed: 'Entry removed.'
  },
  webhooks: {
    lead: 'Webhooks send signed events to your own services.',
    none: 'There are no webhooks. Add one to be notified when a pin completes or a health check fails.',
    add: 'Add webhook',
    added: 'Webhook added.',
    secret: 'Signing secret',
    events: 'Events',
    noEvents: 'Select at least one event.',
    states: { ok: 'ok', failing: 'failing', dropped: 'dropped events', unknown: 'unknown' } as Readonly<
      Record<string, string>
    >,
    delivered: 'Delivered',
    pending: 'Pending',
    dropped: 'Dropped',
    test: 'Send test',
    tested: 'The receiver accepted the test event.',
    testFailed: (reason: string) => `The test event was not delivered: ${reason}`,
    removeMeaning: 'Its pending events are discarded.',
    removed: 'Webhook removed.'
  }
}

/** All texts of one language; English is the model. */
export type Texts = typeof en

/** A screen in the navigation. */
export type ScreenName = keyof Texts['screens']
