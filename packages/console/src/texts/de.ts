import { formatCount } from './format.ts'
import type { Texts } from './en.ts'

function count(number: number, one: string, many: string): string {
  return `${formatCount(number)} ${number === 1 ? one : many}`
}

function pins(number: number): string {
  return count(number, 'Pin', 'Pins')
}

const PEER_STATES: Readonly<Record<string, string>> = { up: 'läuft', unreachable: 'antwortet nicht', down: 'fehlt' }

const SCHEDULING_LABELS: Readonly<Record<string, string>> = {
  maintenance: 'in Wartung',
  cordon: 'gesperrt',
  drain: 'geräumt',
  lost: 'nie gesehen'
}

export const de: Texts = {
  actions: 'Aktionen',
  cancel: 'Abbrechen',
  close: 'Schließen',
  loading: 'Lädt …',
  noResponse:
    'Der Peer dieser Seite antwortet nicht. Starten Sie ihn, oder öffnen Sie die Konsole eines anderen Peers.',
  skip: 'Zum Inhalt',
  timeout: 'Der Peer hat zu lange gebraucht. Versuchen Sie es noch einmal, oder sehen Sie in sein Protokoll.',
  shownAsOf: (age) => `Letzter Stand: ${age}.`,
  asOf: (age) => `Stand: ${age}`,
  replicasOf: (there, wanted) => `${there} von ${wanted}`,
  statuses: {
    undefined: 'unbekannt',
    cluster_error: 'Peer antwortet nicht',
    pin_error: 'fehlgeschlagen',
    unpin_error: 'Entfernen fehlgeschlagen',
    pinned: 'gepinnt',
    pinning: 'wird gepinnt',
    unpinning: 'wird entfernt',
    unpinned: 'nicht gepinnt',
    remote: 'keine Kopie hier',
    pin_queued: 'wartet',
    unpin_queued: 'wartet auf Entfernen',
    sharded: 'in Shards',
    unexpectedly_unpinned: 'vom IPFS-Knoten verloren'
  },
  peerState: (state) => PEER_STATES[state] ?? state,
  schedulingStates: (schedulingState) => SCHEDULING_LABELS[schedulingState] ?? schedulingState,
  logOut: 'Abmelden',
  screens: {
    overview: 'Übersicht',
    pins: 'Pins',
    add: 'Hinzufügen',
    problems: 'Probleme',
    peers: 'Peers',
    rebalancing: 'Umverteilung',
    logs: 'Protokoll',
    settings: 'Einstellungen'
  },
  login: {
    title: 'Anmelden',
    user: 'Benutzer',
    password: 'Passwort oder Token',
    provider: (name) => `Weiter mit ${name}`,
    notRevoked:
      'Sie sind abgemeldet, aber die Sitzung wurde nicht widerrufen. Nutzen Sie ipfs-cluster-ctl token revoke.',
    action: 'Anmelden',
    refused: 'Benutzer oder Passwort ist falsch.',
    hint: 'Ein Token braucht keinen Benutzer. Passwörter stehen in restapi.basic_auth_credentials der service.json.',
    expired: 'Ihre Anmeldung ist abgelaufen',
    kept: 'Melden Sie sich an, um fortzufahren. Mit Passwort oder Token bleiben Uploads und Eingaben erhalten.',
    repeat: 'Ihre Anmeldung war abgelaufen. Melden Sie sich an, und wiederholen Sie es.'
  },
  size: {
    title: 'Größe',
    unknown: 'unbekannt',
    total: (size) => `${size} gepinnt`,
    unknownPins: (number) => `${pins(number)} unbekannter Größe`
  },
  usage: {
    bytes: 'Speicher',
    knownBytes: 'Speicher, ohne Pins in Arbeit',
    pins: 'Pins',
    inProgress: 'In Arbeit',
    of: (used, quota) => `${used} von ${quota}`,
    unlimited: (used) => `${used} (unbegrenzt)`
  },
  verdicts: {
    empty: 'Noch ist nichts gepinnt.',
    safe: (number) => `Alle Kopien von ${pins(number)} sind da.`,
    reduced: (number) => `${pins(number)} ${number === 1 ? 'hat' : 'haben'} eine Kopie verloren, aber noch genug.`,
    uncertain: (number) => `Die Kopien von ${pins(number)} sind nicht bekannt.`,
    atRisk: (number) => `${pins(number)} ${number === 1 ? 'hat' : 'haben'} zu wenige Kopien.`,
    unavailable: (number) => `${pins(number)} ${number === 1 ? 'hat' : 'haben'} keine Kopie mehr.`
  },
  lacking: {
    unavailable: (number) => `${pins(number)} ohne Kopie`,
    under_replicated: (number) => `${pins(number)} mit zu wenigen Kopien`,
    reduced: (number) => `${pins(number)} mit weniger Kopien als gewünscht`,
    uncertain: (number) => `${pins(number)} mit unbekannten Kopien`
  },
  overview: {
    start: 'Eine Datei hinzufügen, oder Inhalt nach seiner CID pinnen',
    showProblems: 'Probleme zeigen',
    peersUp: (up, all) => `${up} von ${count(all, 'Peer', 'Peers')} ${up === 1 ? 'läuft' : 'laufen'}`,
    pinsWithReplicas: (number, replicas) => `${pins(number)} mit ${count(replicas, 'Kopie', 'Kopien')}`,
    pinsEverywhere: (number) => `${pins(number)} auf jedem Peer`,
    clocks: (difference) =>
      `Die Uhren dieses Computers und des Peers unterscheiden sich um ${difference}: stellen Sie die falsche. Zeiten sind die des Peers.`
  },
  checks: {
    title: 'Prüfungen',
    passed: (number) => `${count(number, 'Prüfung', 'Prüfungen')} bestanden`
  },
  work: {
    title: 'In Arbeit',
    nothing: 'Nichts.',
    pins: (number) => `${pins(number)} in Arbeit oder in der Warteschlange`,
    repair: (done, left) => `Verlorene Kopien ersetzen: ${formatCount(done)} fertig, ${formatCount(left)} übrig`,
    rebalance: (done, total) => `Ausgleichen: ${formatCount(done)} von ${formatCount(total)} Pins umgezogen`,
    sync: (missing) => `Änderungen anderer Peers holen: ${formatCount(missing)} fehlen`
  },
  peers: {
    name: 'Peer',
    state: 'Zustand',
    space: 'Belegt',
    pins: 'Pins',
    inProgress: 'Wartend',
    failed: 'Fehler',
    version: 'Version',
    ipfs: 'IPFS-Knoten',
    manage: 'Verwalten',
    manageNamed: (name) => `${name} verwalten`,
    used: (used, total) => `${used} von ${total}`,
    usedWithoutLimit: (used) => `${used}, ohne Grenze`,
    distrusts: (names) => `übergeht Änderungen von ${names.join(', ')}`
  },
  losses: {
    title: 'Wenn er ausfällt',
    none: 'kein Pin betroffen',
    unknown: 'unbekannt',
    underReplicated: (number) => `${pins(number)} mit zu wenigen Kopien`,
    unavailable: (number) => `${pins(number)} nicht verfügbar`
  },
  manage: {
    title: (name) => `${name} verwalten`,
    duration: 'Wie lange (2h, 3d); leer: bis Sie es beenden',
    actions: {
      maintenance: 'Wartung beginnen',
      cordon: 'Sperren',
      drain: 'Räumen',
      uncordon: 'Zurück in Betrieb'
    },
    meanings: {
      maintenance: (number) => `Er ist eine Weile aus: seine ${pins(number)} werden nicht anderswohin kopiert.`,
      cordon: (number) => `Er behält seine ${pins(number)} und bekommt keine neuen.`,
      drain: (number) => `Seine ${pins(number)} ziehen auf andere Peers um, damit er entfernt werden kann.`,
      uncordon: () => 'Er bekommt wieder Pins. Umgezogene bleiben, wo sie sind.'
    },
    done: {
      maintenance: (name) => `${name} ist in Wartung.`,
      cordon: (name) => `${name} bekommt keine neuen Pins.`,
      drain: (name) => `${name} wird geräumt. Der Fortschritt steht unter Umverteilung.`,
      uncordon: (name) => `${name} ist wieder in Betrieb.`
    }
  },
  effects: {
    whileOff: 'Solange er aus ist:',
    drain: (number, peers, free, used) =>
      `${pins(number)}, höchstens ${used}, ${number === 1 ? 'zieht' : 'ziehen'} auf ${count(peers, 'Peer', 'Peers')} mit ${free} freiem Platz um.`,
    stuck: (number) =>
      `${pins(number)} ${number === 1 ? 'kann' : 'können'} nicht umziehen: jeder andere Peer hat schon eine Kopie. Fügen Sie einen Peer hinzu, oder verlangen Sie weniger Kopien.`,
    full: 'Die anderen Peers haben zu wenig Platz. Fügen Sie einen Peer hinzu, oder entfernen Sie Pins.',
    beforeDrained: 'Wenn Sie ihn anhalten, bevor er geräumt ist:'
  },
  pins: {
    name: 'Name',
    replicas: 'Kopien',
    created: 'Hinzugefügt',
    cid: 'CID',
    unnamed: 'ohne Namen',
    none: 'Solche Pins gibt es nicht.',
    search: 'Name, CID, oder Schlüssel=Wert der Metadaten',
    find: 'Suchen',
    silent: (names) => `${names.join(', ')} ${names.length === 1 ? 'antwortet' : 'antworten'} nicht`,
    only: {
      uncertain: 'Nur Pins mit unbekannten Kopien.',
      unavailable: 'Nur Pins ohne Kopie.',
      under_replicated: 'Nur Pins mit zu wenigen Kopien.',
      reduced: 'Nur Pins mit weniger Kopien als gewünscht.'
    },
    all: 'Alle Pins zeigen',
    pages: 'Seiten',
    first: 'Erste Seite',
    back: 'Zurück',
    next: 'Nächste Seite'
  },
  pin: {
    badCid: 'Das ist keine CID.',
    notPinned: 'Diese CID ist nicht gepinnt.',
    why: 'Grund',
    retry: 'Erneut versuchen',
    retried: 'Fehlgeschlagene Kopien werden erneut versucht.',
    change: 'Ändern …',
    changeTitle: 'Pin ändern',
    changed: 'Der Pin ist geändert.',
    save: 'Speichern',
    remove: 'Entfernen',
    removeTitle: 'Diesen Pin entfernen?',
    removeMeaning: 'Alle Peers dürfen ihre Kopien löschen. Ohne eine andere Kopie ist der Inhalt verloren.',
    removed: 'Der Pin ist entfernt.',
    created: 'Hinzugefügt',
    expires: 'Läuft ab',
    never: 'nie',
    wantedReplicas: 'Gewünschte Kopien',
    everywhere: 'auf jedem Peer',
    range: (min, max) => (min === max ? formatCount(max) : `${min} bis ${max}`),
    fields: {
      name: 'Name',
      min: 'Mindestens',
      max: 'Höchstens',
      expiry: 'Läuft ab',
      metadata: 'Metadaten'
    },
    clash: (field, value) =>
      `Jemand hat das inzwischen geändert: „${field}“ ist jetzt „${value}“. Speichern Sie noch einmal, um es zu ersetzen.`,
    everywhereHint: '-1 in beiden: eine Kopie auf jedem Peer.',
    metadataHint: 'Ein Schlüssel=Wert je Zeile.',
    blocks: (blocks) => `${blocks} Blöcke bisher`,
    nextTry: (when) => `nächster Versuch ${when}`
  },
  content: {
    title: 'Inhalt',
    up: 'Nach oben',
    empty: 'Der Ordner ist leer.',
    image: 'Inhalt dieses Pins',
    first: (size) => `Die ersten ${size}.`,
    firstEntries: (number) => `Die ersten ${formatCount(number)} Einträge.`,
    other: (command) => `Diese Datei ist weder Text noch ein Bild, das gezeigt werden kann. Speichern mit: ${command}`
  },
  coded: {
    title: (number) => `${count(number, 'erasure-codiertes Element', 'erasure-codierte Elemente')} in Gefahr`,
    states: {
      healthy: 'erasure-codiert, intakt',
      degraded: 'erasure-codiert, beeinträchtigt',
      unreadable: 'erasure-codiert, nicht lesbar'
    },
    crowded: (tolerated, promised) => `übersteht ${tolerated} von ${promised} ausgefallenen Peers`,
    margin: (margin) =>
      margin < 0
        ? 'nicht lesbar, bis Peers zurückkommen'
        : `kann ${count(margin, 'weiteren Shard', 'weitere Shards')} verlieren`
  },
  problems: {
    none: 'Kein Pin ist fehlgeschlagen oder hat eine Kopie verloren.',
    all: (number) => `Alle ${formatCount(number)} zeigen`,
    failed: (number) => `${pins(number)} fehlgeschlagen`,
    failedOn: 'Fehlgeschlagen auf',
    first: (number) => `Das sind die ersten ${formatCount(number)} fehlgeschlagenen Pins.`,
    retry: 'Erneut versuchen',
    retried: (number) => `${pins(number)} werden erneut versucht.`,
    more: (number) => `und ${formatCount(number)} weitere`
  },
  add: {
    drop: 'Dateien oder Ordner hier ablegen',
    files: 'Dateien wählen',
    directory: 'Ordner wählen',
    size: 'Größe',
    waiting: 'wartet',
    building: 'speichert Blöcke',
    sent: (share) => `${share} gesendet`,
    forget: 'Ausblenden',
    removeNamed: (name) => `${name} abbrechen oder ausblenden`,
    retry: 'Erneut versuchen',
    retryNamed: (name) => `${name} erneut versuchen`,
    changed: (name) =>
      `${name} hat sich geändert, seit Sie es gewählt haben, und ist nicht hinzugefügt. Wählen Sie es neu.`,
    changedMeanwhile: (name) =>
      `${name} hat sich beim Senden geändert: das hier kann eine Mischung beider Fassungen sein. Wählen Sie es neu.`,
    pinTitle: 'Inhalt aus dem IPFS-Netz pinnen',
    path: 'CID oder Pfad',
    pin: 'Pinnen',
    pinned: 'Gepinnt: die Peers holen den Inhalt jetzt.'
  },
  rebalancing: {
    rebalance: 'Belegten Platz ausgleichen',
    plan: 'Plan machen',
    planned: 'Das würde umziehen. Noch ist nichts geändert.',
    balanced: 'Die Peers sind gleich voll: nichts muss umziehen.',
    blocked: (number) =>
      `${count(number, 'Richtlinienverstoß lässt', 'Richtlinienverstöße lassen')} sich nicht beheben. Fügen Sie geeignete Peers hinzu, oder ändern Sie die Richtlinie.`,
    policy: (name) => `Richtlinie ${name}`,
    addReplica: 'Kopie anlegen auf',
    removeReplica: 'Kopie entfernen von',
    setFactors: 'Zahl der Kopien ändern',
    before: 'Jetzt',
    after: 'Danach',
    moveCount: (number) => `${pins(number)} ziehen um. Eine Kopie wird entfernt, wenn die neue da ist.`,
    shown: (number) => `${count(number, 'Umzug', 'Umzüge')} zeigen`,
    apply: 'Umzug beginnen',
    started: 'Die Pins ziehen um.',
    stop: 'Anhalten',
    stopped: 'Angehalten.',
    last: (done, total, failed) => `Letztes Mal: ${done} von ${total} umgezogen, ${failed} fehlgeschlagen.`,
    drains: 'Räumungen',
    drained: 'geräumt: der Peer kann entfernt werden',
    left: (number) => `${pins(number)} übrig`
  },
  logs: {
    find: 'Stufe, Komponente oder Text',
    time: 'Zeit (UTC)',
    level: 'Stufe',
    component: 'Komponente',
    message: 'Meldung',
    hint: (component) => `Anfragen an die API stehen hier, wenn Sie nach ${component} suchen.`,
    levels: 'Mehr oder weniger protokollieren',
    levelsHint: 'Bis der Peer anhält. Seine Konfiguration bleibt, wie sie ist.',
    all: 'alle Komponenten',
    setLevel: 'Setzen',
    levelSet: (component, level) => `${component}: ${level}`
  },
  settings: {
    console: 'Diese Seite',
    language: 'Sprache',
    theme: 'Farben',
    themes: { '': 'wie das System', light: 'hell', dark: 'dunkel' },
    shortcuts: 'Tastenkürzel',
    peer: 'Dieser Peer',
    find: 'Suchen',
    setting: 'Einstellung',
    value: 'Wert',
    origin: 'Gesetzt durch',
    hidden: 'verborgen'
  },
  keys: {
    title: 'Tastenkürzel',
    search: 'Pins suchen',
    rows: 'nächste und vorige Zeile',
    open: 'Zeile öffnen',
    go: (screen) => `zu ${screen}`,
    help: 'diese Liste'
  }
}
