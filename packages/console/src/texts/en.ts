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
    settings: 'Settings'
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
    passed: (number: number) => `${count(number, 'check', 'checks')} passed`
  },
  work: {
    title: 'In progress',
    nothing: 'The cluster is idle.',
    pins: (number: number) => `${pins(number)} in progress or queued`,
    repair: (done: number, left: number) =>
      `Replacing lost replicas: ${formatCount(done)} done, ${formatCount(left)} left`,
    rebalance: (done: number, total: number) => `Rebalancing: ${formatCount(done)} of ${formatCount(total)} pins moved`,
    sync: (missing: number) => `Fetching changes from other peers: ${formatCount(missing)} missing`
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
  losses: {
    title: 'Impact of failure',
    none: 'no pins affected',
    unknown: 'unknown',
    underReplicated: (number: number) => `${pins(number)} under-replicated`,
    unavailable: (number: number) => `${pins(number)} unavailable`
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
    only: {
      uncertain: 'Showing only pins with an unknown replica count.',
      unavailable: 'Showing only unavailable pins.',
      under_replicated: 'Showing only under-replicated pins.',
      reduced: 'Showing only pins with fewer replicas than desired.'
    },
    all: 'Show all pins',
    pages: 'Pages',
    first: 'First page',
    back: 'Back',
    next: 'Next page'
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
    removeMeaning: 'All peers may delete their replicas. The content will be lost unless you have another copy.',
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
    nextTry: (when: string) => `next attempt ${when}`
  },
  content: {
    title: 'Content',
    up: 'Up',
    empty: 'The directory is empty.',
    image: 'Content of this pin',
    first: (size: string) => `Showing the first ${size}.`,
    firstEntries: (number: number) => `Showing the first ${formatCount(number)} entries.`,
    other: (command: string) => `No preview is available. To download the file, run: ${command}`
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
    pinned: 'Pin added. The peers are fetching the content.'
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
    left: (number: number) => `${pins(number)} left`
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
    levelSet: (component: string, level: string) => `${component}: ${level}`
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
    hidden: 'hidden'
  },
  keys: {
    title: 'Keyboard shortcuts',
    search: 'Search pins',
    rows: 'Next or previous row',
    open: 'Open the selected row',
    go: (screen: string) => `Go to ${screen}`,
    help: 'Show keyboard shortcuts'
  }
}

/** All texts of one language; English is the model. */
export type Texts = typeof en
