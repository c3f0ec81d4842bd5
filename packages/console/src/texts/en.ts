import type { TrackerStatus } from '@ipfs-cluster/api'
import { formatCount } from '../logic/format.ts'

/** `1 pin`, `12,400 pins`. */
function count(number: number, one: string, many: string): string {
  return `${formatCount(number)} ${number === 1 ? one : many}`
}

function pins(number: number): string {
  return count(number, 'pin', 'pins')
}

const statuses: Record<TrackerStatus, string> = {
  undefined: 'unknown',
  cluster_error: 'peer does not respond',
  pin_error: 'failed',
  unpin_error: 'unpin failed',
  pinned: 'pinned',
  pinning: 'pinning',
  unpinning: 'unpinning',
  unpinned: 'not pinned',
  remote: 'no copy here',
  pin_queued: 'queued',
  unpin_queued: 'unpin queued',
  sharded: 'in shards',
  unexpectedly_unpinned: 'lost by its IPFS node'
}

const PEER_STATES: Readonly<Record<string, string>> = { up: 'up', unreachable: 'does not respond', down: 'down' }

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
  loading: 'Loading …',
  noResponse: 'The peer of this page does not respond. Start it again, or open the console of another peer.',
  skip: 'Skip to the content',
  timeout: 'The peer took too long to respond. Try again, or look at its log.',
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
    moves: 'Moves',
    logs: 'Logs',
    settings: 'Settings'
  },
  login: {
    title: 'Log in',
    user: 'User',
    password: 'Password',
    action: 'Log in',
    refused: 'User or password is wrong.',
    hint: 'Users are set in restapi.basic_auth_credentials of service.json.',
    expired: 'Your login has expired',
    kept: 'Log in to continue. Uploads go on, and nothing that you typed is lost.',
    repeat: 'Your login had expired. Log in, then do it again.'
  },
  verdicts: {
    empty: 'Nothing is pinned yet.',
    safe: (number: number) => `All replicas of ${pins(number)} are there.`,
    reduced: (number: number) =>
      `${pins(number)} ${number === 1 ? 'has' : 'have'} enough replicas, but fewer than allocated.`,
    uncertain: (number: number) => `The replicas of ${pins(number)} are not known.`,
    atRisk: (number: number) => `${pins(number)} ${number === 1 ? 'has' : 'have'} too few replicas.`,
    unavailable: (number: number) => `${pins(number)} ${number === 1 ? 'has' : 'have'} no copy left.`
  },
  lacking: {
    unavailable: (number: number) => `${pins(number)} without a copy`,
    under_replicated: (number: number) => `${pins(number)} with too few replicas`,
    reduced: (number: number) => `${pins(number)} with fewer replicas than wanted`,
    uncertain: (number: number) => `${pins(number)} with unknown replicas`
  },
  overview: {
    start: 'Add a file, or pin content by its CID',
    showProblems: 'Show the problems',
    peersUp: (up: number, all: number) => `${up} of ${count(all, 'peer', 'peers')} up`,
    pinsWithReplicas: (number: number, replicas: number) =>
      `${pins(number)} with ${count(replicas, 'copy', 'replicas')}`,
    pinsEverywhere: (number: number) => `${pins(number)} on every peer`,
    clocks: (difference: string) =>
      `The clocks of this computer and of the peer differ by ${difference}: set the wrong one. Ages are by the peer's clock.`
  },
  checks: {
    title: 'Checks',
    passed: (number: number) => `${count(number, 'check', 'checks')} passed`
  },
  work: {
    title: 'In progress',
    nothing: 'Nothing.',
    pins: (number: number) => `${pins(number)} in progress or queued`,
    repair: (done: number, left: number) =>
      `Replacing lost replicas: ${formatCount(done)} done, ${formatCount(left)} left`,
    rebalance: (done: number, total: number) => `Rebalancing: ${formatCount(done)} of ${formatCount(total)} pins moved`,
    sync: (missing: number) => `Fetching changes of other peers: ${formatCount(missing)} missing`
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
    distrusts: (names: readonly string[]) => `ignores changes of ${names.join(', ')}`
  },
  losses: {
    title: 'If it fails',
    none: 'no pin is affected',
    unknown: 'unknown',
    underReplicated: (number: number) => `${pins(number)} with too few replicas`,
    unavailable: (number: number) => `${pins(number)} unavailable`
  },
  manage: {
    title: (name: string) => `Manage ${name}`,
    duration: 'For how long (2h, 3d); empty: until you end it',
    actions: {
      maintenance: 'Start maintenance',
      cordon: 'Cordon',
      drain: 'Drain',
      uncordon: 'Back to service'
    },
    meanings: {
      maintenance: (number: number) => `It will be offline for a while: its ${pins(number)} are not copied elsewhere.`,
      cordon: (number: number) => `It keeps its ${pins(number)}, and gets no new ones.`,
      drain: (number: number) => `Its ${pins(number)} move to other peers, so that it can be removed.`,
      uncordon: () => 'It gets pins again. Pins that were moved stay where they are.'
    },
    done: {
      maintenance: (name: string) => `${name} is under maintenance.`,
      cordon: (name: string) => `${name} gets no new pins.`,
      drain: (name: string) => `${name} is being drained. See Moves for the progress.`,
      uncordon: (name: string) => `${name} is back in service.`
    }
  },
  effects: {
    whileOff: 'While it is off:',
    drain: (number: number, peers: number, free: string, used: string) =>
      `${pins(number)}, up to ${used}, will move to ${count(peers, 'peer', 'peers')} with ${free} free.`,
    stuck: (number: number) =>
      `${pins(number)} cannot move: each of the other peers has a copy already. Add a peer, or lower their number of replicas.`,
    full: 'The other peers have too little space. Add a peer, or unpin something.',
    beforeDrained: 'If you stop it before it is drained:'
  },
  pins: {
    name: 'Name',
    replicas: 'Replicas',
    created: 'Added',
    cid: 'CID',
    unnamed: 'without a name',
    none: 'There are no such pins.',
    search: 'Name, CID, or key=value of the metadata',
    find: 'Search',
    silent: (names: readonly string[]) => `${names.join(', ')} ${names.length === 1 ? 'does' : 'do'} not respond`,
    only: {
      uncertain: 'Only pins with unknown replicas.',
      unavailable: 'Only pins without a copy.',
      under_replicated: 'Only pins with too few replicas.',
      reduced: 'Only pins with fewer replicas than wanted.'
    },
    all: 'Show all pins',
    pages: 'Pages',
    first: 'First page',
    back: 'Back',
    next: 'Next page'
  },
  pin: {
    badCid: 'This is not a CID.',
    notPinned: 'This CID is not in the pinset.',
    why: 'Reason',
    retry: 'Retry',
    retried: 'Failed replicas are tried again.',
    change: 'Change …',
    changeTitle: 'Change the pin',
    changed: 'The pin is changed.',
    save: 'Save',
    remove: 'Unpin',
    removeTitle: 'Unpin this item?',
    removeMeaning: 'All peers may delete their replicas. Without another copy the content is lost.',
    removed: 'The item is unpinned.',
    created: 'Added',
    expires: 'Expires',
    never: 'never',
    wantedReplicas: 'Wanted replicas',
    everywhere: 'on every peer',
    range: (min: number, max: number) => (min === max ? formatCount(max) : `${min} to ${max}`),
    fields: {
      name: 'Name',
      min: 'Fewest replicas',
      max: 'Replicas',
      expiry: 'Expires',
      metadata: 'Metadata'
    },
    clash: (field: string, value: string) =>
      `Somebody has changed this meanwhile: “${field}” is now “${value}”. Save again to replace it.`,
    everywhereHint: '-1 for both: a copy on every peer.',
    metadataHint: 'One key=value on each line.',
    blocks: (blocks: string) => `${blocks} blocks so far`,
    nextTry: (when: string) => `next attempt ${when}`
  },
  content: {
    title: 'Content',
    up: 'Up',
    empty: 'The directory is empty.',
    image: 'Content of this pin',
    first: (size: string) => `The first ${size}.`,
    firstEntries: (number: number) => `The first ${formatCount(number)} entries.`,
    other: (command: string) => `This file is neither a text nor a picture that can be shown. Save it with: ${command}`
  },
  coded: {
    title: (number: number) => `${count(number, 'erasure-coded item', 'erasure-coded items')} at risk`,
    states: {
      healthy: 'erasure-coded, healthy',
      degraded: 'erasure-coded, degraded',
      unreadable: 'erasure-coded, unreadable'
    },
    crowded: (tolerated: number, promised: number) => `tolerates ${tolerated} of ${promised} lost peers`,
    margin: (margin: number) =>
      margin < 0 ? 'cannot be read until peers come back' : `can lose ${count(margin, 'more shard', 'more shards')}`
  },
  problems: {
    none: 'No pin has failed or lost a copy.',
    all: (number: number) => `Show all ${formatCount(number)}`,
    failed: (number: number) => `${pins(number)} failed`,
    failedOn: 'Failed on',
    first: (number: number) => `These are the first ${formatCount(number)} failed pins.`,
    retry: 'Retry',
    retried: (number: number) => `${pins(number)} will be tried again.`,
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
    changed: (name: string) => `${name} has changed since you chose it, so it was not added. Choose it again.`,
    changedMeanwhile: (name: string) =>
      `${name} has changed while it was sent, so this may be a mixture of both versions. Choose it again.`,
    pinTitle: 'Pin content from the IPFS network',
    path: 'CID or path',
    pin: 'Pin',
    pinned: 'It is pinned: the peers fetch it now.'
  },
  moves: {
    rebalance: 'Even out the used space',
    plan: 'Make a plan',
    planned: 'This is what would be moved. Nothing has changed yet.',
    balanced: 'The peers are equally full: there is nothing to move.',
    before: 'Now',
    after: 'After',
    moveCount: (number: number) => `${pins(number)} to move. A copy is removed when the new one is there.`,
    shown: (number: number) => `Show ${count(number, 'move', 'moves')}`,
    apply: 'Start moving',
    started: 'The pins are being moved.',
    stop: 'Stop',
    stopped: 'Stopped.',
    last: (done: number, total: number, failed: number) => `Last time: ${done} of ${total} moved, ${failed} failed.`,
    drains: 'Drains',
    drained: 'drained: the peer can be removed',
    left: (number: number) => `${pins(number)} left`
  },
  logs: {
    find: 'Level, component or text',
    time: 'Time (UTC)',
    level: 'Level',
    component: 'Component',
    message: 'Message',
    hint: (component: string) => `Requests to the API are shown if you search for ${component}.`,
    levels: 'Log more or less',
    levelsHint: 'Until the peer stops. Its configuration is not changed.',
    all: 'all components',
    setLevel: 'Set',
    levelSet: (component: string, level: string) => `${component}: ${level}`
  },
  settings: {
    console: 'This page',
    language: 'Language',
    theme: 'Colours',
    themes: { '': 'as the system', light: 'light', dark: 'dark' },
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
    search: 'search pins',
    rows: 'next and previous row',
    open: 'open the row',
    go: (screen: string) => `go to ${screen}`,
    help: 'this list'
  }
}

/** All texts of one language; English is the model. */
export type Texts = typeof en
