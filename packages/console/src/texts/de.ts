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
  create: 'Anlegen',
  edit: 'Ändern',
  remove: 'Entfernen',
  removeNamed: (name) => `${name} entfernen?`,
  truncated: (number, command) => `Die ersten ${formatCount(number)}. Alle zeigt: ipfs-cluster-ctl ${command}`,
  formats: {
    duration: 'Geben Sie eine Dauer mit Einheit ein, etwa 30m, 12h oder 90d.',
    size: 'Geben Sie eine Größe ein, etwa 500MB oder 2TiB.'
  },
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
    settings: 'Einstellungen',
    aliases: 'Aliasse',
    policies: 'Richtlinien',
    denylist: 'Sperrliste',
    trash: 'Papierkorb',
    topology: 'Topologie',
    users: 'Benutzer',
    tokens: 'Tokens',
    webhooks: 'Webhooks'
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
    passed: (number) => `${count(number, 'Prüfung', 'Prüfungen')} bestanden`,
    advice: 'So beheben Sie es',
    none: 'Keine Probleme gefunden.',
    noneOfPeer: 'Keine fehlgeschlagene Prüfung nennt diesen Peer.'
  },
  work: {
    title: 'In Arbeit',
    nothing: 'Nichts.',
    pins: (number) => `${pins(number)} in Arbeit oder in der Warteschlange`,
    repair: (done, left) => `Verlorene Kopien ersetzen: ${formatCount(done)} fertig, ${formatCount(left)} übrig`,
    rebalance: (done, total) => `Ausgleichen: ${formatCount(done)} von ${formatCount(total)} Pins umgezogen`,
    sync: (missing) => `Änderungen anderer Peers holen: ${formatCount(missing)} fehlen`,
    drain: (name, left) => `${name} räumen: ${pins(left)} übrig`,
    estimate: (rate, end) => `${formatCount(rate)} pro Minute, fertig ${end}`,
    noEstimate: 'Noch kein Fortschritt gemessen'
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
  membership: {
    level: 'Vertrauen',
    levels: { trusted: 'vertraut', follower: 'Follower', untrusted: 'nicht vertraut', revoked: 'widerrufen' },
    invite: 'Peer einladen',
    invited: 'Einladung erstellt.',
    asFollower: 'Als Follower, der keine Pins ändern kann',
    runBefore: (time) =>
      `Führen Sie diesen Befehl vor ${time} auf dem neuen Rechner aus. Er enthält das Geheimnis des Clusters.`,
    tag: 'Tags ändern',
    tagTitle: (name) => `Tags von ${name}`,
    tagHint:
      'Etwa region=eu, durch Leerzeichen getrennt. Ein entferntes Tag erhält wieder seinen Wert aus service.json.',
    tagged: 'Tags gespeichert.',
    trust: 'Peer vertrauen',
    trustTitle: (name) => `${name} vertrauen?`,
    trustMeaning:
      'Der Peer kann dann alle Pins und Benutzer ändern. Jeder Peer wählt seinen Namen selbst. Prüfen Sie seine ID:',
    trusted: 'Dem Peer wird jetzt vertraut.',
    revoke: 'Diesem Peer nie wieder vertrauen (in einem Produktionscluster gilt das immer)'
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
    all: 'Alle Pins zeigen',
    pages: 'Seiten',
    first: 'Erste Seite',
    back: 'Zurück',
    next: 'Nächste Seite',
    add: 'Inhalt hinzufügen',
    owner: 'Besitzer',
    policy: 'Richtlinie',
    empty: 'Es gibt noch keine Pins. Laden Sie eine Datei hoch, oder pinnen Sie eine CID.'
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
    removeMeaning:
      'Alle Peers dürfen ihre Kopien löschen. Ist der Papierkorb aktiv, können Sie den Pin bis dahin wiederherstellen.',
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
    nextTry: (when) => `nächster Versuch ${when}`,
    allocator: 'Details der Zuteilung',
    force: 'Auch für alle Benutzer und Aliase entfernen',
    keptFor: (owners) => `Der Inhalt bleibt gepinnt für ${owners}.`
  },
  content: {
    title: 'Inhalt',
    empty: 'Der Ordner ist leer.',
    image: 'Inhalt dieses Pins',
    first: (size) => `Die ersten ${size}.`,
    firstEntries: (number) => `Die ersten ${formatCount(number)} Einträge.`,
    other: (command) => `Diese Datei ist weder Text noch ein Bild, das gezeigt werden kann. Speichern mit: ${command}`,
    gateway: 'Im Gateway öffnen',
    path: 'Pfad',
    root: 'Wurzel',
    notStored: 'Kein laufender Peer hat diesen Inhalt. Deshalb gibt es keine Vorschau.'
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
    pinned: 'Gepinnt: die Peers holen den Inhalt jetzt.',
    uploadTitle: 'Hochladen'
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
    left: (number) => `${pins(number)} übrig`,
    lead: 'Verschieben Sie Pins, um den Speicher auszugleichen und Richtlinien einzuhalten. Sie prüfen zuerst den Plan.'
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
    levelSet: (component, level) => `${component}: ${level}`,
    lead: 'Das laufende Protokoll dieses Peers. Die Seite jedes Peers zeigt sein eigenes.'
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
    hidden: 'verborgen',
    gateway: 'Gateway für Links'
  },
  keys: {
    title: 'Tastenkürzel',
    search: 'Pins suchen',
    rows: 'nächste und vorige Zeile',
    open: 'Zeile öffnen',
    go: (screen) => `zu ${screen}`,
    help: 'diese Liste'
  },
  sections: {
    status: 'Status',
    content: 'Inhalte',
    cluster: 'Cluster',
    administration: 'Verwaltung'
  },
  secret: {
    once: 'Kopieren Sie das Geheimnis jetzt. Es wird nicht noch einmal angezeigt.',
    label: 'Geheimnis',
    command: 'Befehl'
  },
  health: {
    title: 'Pins nach Zustand',
    kinds: {
      safe: 'intakt',
      reduced: 'mit weniger Redundanz',
      uncertain: 'unbekannt',
      atRisk: 'mit zu wenigen Kopien',
      unavailable: 'nicht verfügbar'
    }
  },
  capacity: {
    title: 'Belegter Speicher',
    of: (share, total, free) => `${share} von ${total} · ${free} frei`,
    unlimited: 'Keine Speichergrenze',
    without: (number) => `Ohne ${count(number, 'Peer', 'Peers')} ohne Angaben.`
  },
  trends: {
    title: 'Verlauf',
    range: 'Zeitraum',
    ranges: { hour: 'Letzte Stunde', day: 'Letzter Tag' },
    figures: { pins: 'Pins', bytes: 'Belegt', queued: 'Warteschlange', failed: 'Fehler', degraded: 'Zu reparieren' },
    summary: (title, min, max) => `${title}: Minimum ${min}, Maximum ${max}`,
    none: 'Die Diagramme erscheinen bis zu eine Minute nach dem Start des Peers.',
    noneOfPeer: 'Dieser Peer hat noch keine Werte gemeldet. Go-Peers und Follower melden keine.',
    omitted: (peers) =>
      `Zeitweise fehlten die Werte von ${count(peers, 'Peer', 'Peers')}. Speicher, Warteschlange und Fehler sind dann Mindestwerte.`
  },
  timeline: {
    title: 'Ereignisse',
    none: 'Noch keine Ereignisse. Hier erscheinen Änderungen von Peers, Prüfungen und Aliasen.',
    older: (number) => `${count(number, 'älteres Ereignis', 'ältere Ereignisse')}`,
    noneOfPeer: 'Keine neueren Ereignisse betreffen diesen Peer.'
  },
  remedies: {
    open: (name) => `${name} öffnen`,
    drain: (name) => `${name} räumen …`,
    partly: (reasons) => `Die Aktion war nicht überall erfolgreich: ${reasons}`,
    waiting: 'ein Shard liegt auf einem Peer in Wartung',
    retry: {
      label: 'Alle wiederholen',
      title: 'Alle fehlgeschlagenen Pins wiederholen?',
      meaning: 'Alle Peers wiederholen jetzt ihre fehlgeschlagenen Operationen.',
      done: 'Fehlgeschlagene Pins werden wiederholt.'
    },
    rebuild: {
      label: 'Shards wiederherstellen',
      title: 'Verlorene Shards wiederherstellen?',
      meaning:
        'Laufende Peers berechnen die verlorenen Shards aus den übrigen. Dabei wird der Inhalt über das Netz gelesen.',
      done: 'Die Wiederherstellung ist beendet.'
    },
    collect: {
      label: 'Speicher bereinigen',
      title: 'Alle IPFS-Knoten bereinigen?',
      meaning: 'Die IPFS-Knoten löschen alle Blöcke, die zu keinem Pin gehören.',
      done: 'Die Bereinigung ist beendet.'
    },
    verify: {
      label: 'Prüfen und reparieren',
      title: 'Alle Pins prüfen?',
      meaning:
        'Die Peers lesen alle Inhalte und reparieren beschädigte Blöcke. Das kann Stunden dauern. Lassen Sie diese Seite geöffnet.',
      done: 'Alle Kopien sind intakt.'
    },
    acceptLoss: {
      label: 'Verlust hinnehmen',
      title: 'Fehlende Änderungen überspringen?',
      meaning:
        'Der Peer dieser Seite wartet nicht mehr auf Änderungen, die kein verbundener Peer hat. Tun Sie das nur, wenn die Peers mit diesen Änderungen endgültig verloren sind.',
      done: 'Die fehlenden Änderungen wurden übersprungen.'
    }
  },
  topology: {
    lead: 'Peers nach Tag, mit Zustand, Speicher und Verbindungen.',
    groupBy: 'Nach Tag gruppieren',
    untagged: 'Ohne dieses Tag',
    select: 'Wählen Sie einen Peer, um die Folgen seines Ausfalls zu sehen.',
    connections: 'Verbindungen',
    allLinks: 'Mit allen laufenden Peers verbunden',
    unknownLinks: 'Seine Verbindungen sind unbekannt',
    missingLinks: (names) => `Nicht verbunden mit ${names}`,
    full: (share) => `${share} voll`
  },
  peer: {
    details: 'Details',
    tags: 'Tags',
    lastSeen: (age) => `zuletzt ${age}`,
    unknown: 'Dieser Peer gehört nicht zum Cluster.',
    showPins: 'Pins zeigen',
    noLog: 'Das Protokoll ist nur verfügbar, solange der Peer läuft.',
    remove: 'Peer entfernen',
    removeTitle: (name) => `${name} aus dem Cluster entfernen?`,
    removed: (name) => `${name} wurde entfernt.`,
    removeFromRaft: 'Der Peer verlässt den Raft-Cluster und hält an. Um zurückzukehren, muss er erneut beitreten.',
    removeFromCrdt: 'Der Cluster meldet diesen Peer nicht mehr. Einen laufenden Peer entfernt nur ein Widerruf.',
    notDrained: (number) =>
      `Der Peer ist nicht geräumt und hat ${pins(number)}. Räumen Sie ihn zuerst, um alle Kopien zu behalten.`
  },
  filters: {
    any: 'Alle',
    states: {
      failed: 'Fehlgeschlagen',
      unavailable: 'Nicht verfügbar',
      under_replicated: 'Zu wenige Kopien',
      reduced: 'Weniger Kopien als gewünscht',
      uncertain: 'Unbekannt'
    }
  },
  bulk: {
    select: (name) => `${name} auswählen`,
    selectAll: 'Alle Pins dieser Seite auswählen',
    selected: (number) => `${pins(number)} ausgewählt`,
    clear: 'Auswahl aufheben',
    editTitle: (number) => `${pins(number)} ändern`,
    editHint: 'Leere Felder ändern nichts. Metadaten werden zu den vorhandenen hinzugefügt.',
    unchanged: 'Unverändert',
    nothing: 'Füllen Sie mindestens ein Feld aus.',
    edited: (number) => `${pins(number)} geändert.`,
    unpinTitle: (number) => `${pins(number)} entfernen?`,
    unpinned: (number) => `${pins(number)} entfernt.`,
    failed: (failed, total) => `Die Aktion ist bei ${formatCount(failed)} von ${pins(total)} fehlgeschlagen.`
  },
  shards: {
    title: 'Shards',
    code: (data, parity) => `${data} Daten- und ${parity} Paritäts-Shards pro Gruppe`,
    stored: (stored, all) => `${stored} von ${count(all, 'Shard', 'Shards')} gespeichert`,
    legend: 'D: Daten-Shard. P: Paritäts-Shard. I: Index-Shard mit den Blöcken seiner Gruppe.'
  },
  addOptions: {
    title: 'Optionen',
    protection: 'Redundanz',
    byDefault: 'Standard des Clusters',
    policy: (name) => `Richtlinie ${name}`,
    replicas: 'Zahl der Kopien',
    alias: 'Alias (optional)',
    hint: 'Die Optionen gelten für Inhalte, die Sie ab jetzt hinzufügen. Mit einem Alias wird jeder Upload seine neue Version.',
    uploadsOnly:
      'Erasure Coding gilt nur für Uploads. Wählen Sie für gepinnte Inhalte eine Richtlinie mit Erasure Coding.'
  },
  redundancies: {
    standard: 'Erasure Coding, übersteht 2 Ausfälle',
    strong: 'Erasure Coding, übersteht 3 Ausfälle',
    max: 'Erasure Coding, übersteht 4 Ausfälle'
  },
  users: {
    lead: 'Benutzer melden sich mit Tokens an. Kontingente gelten für die Rolle user.',
    none: 'Es gibt keine Benutzer. Legen Sie einen für jede Person und jedes Programm mit eigenen Pins oder Rechten an.',
    add: 'Benutzer anlegen',
    added: 'Benutzer angelegt. Erstellen Sie ein Token für die Anmeldung.',
    editTitle: (name) => `${name} ändern`,
    saved: 'Benutzer geändert.',
    role: 'Rolle',
    roles: {
      user: 'verwaltet eigene Pins',
      viewer: 'liest den Zustand des Clusters',
      operator: 'verwaltet alle Pins und Peers',
      admin: 'verwaltet auch Benutzer'
    },
    maxBytes: 'Speicherkontingent',
    maxPins: 'Pin-Kontingent',
    quotaHint: '0 bedeutet unbegrenzt.',
    quotaIgnored: 'Kontingente und Richtlinien sind für diese Rolle ohne Wirkung. Sie gelten nur für die Rolle „user“.',
    allowedPolicies: 'Weitere erlaubte Richtlinien, durch Kommas getrennt',
    encrypt:
      'In „ipfs-cluster-ctl add“ standardmäßig verschlüsseln. Die Konsole und andere Clients verschlüsseln nicht',
    removeMeaning: 'Alle Tokens des Benutzers werden ungültig. Der Name bleibt reserviert.',
    unpin: (number) => `Auch die Inhalte des Benutzers entfernen (${pins(number)})`,
    revokeCreated: 'Auch die Tokens, Schlüssel und Webhooks widerrufen, die der Benutzer für andere erstellt hat',
    removed: 'Benutzer entfernt.',
    promotion: {
      operator: 'Ein Operator kann jeden Pin und jeden Peer entfernen.',
      admin: 'Ein Administrator kann jeden Pin, Peer und Benutzer entfernen, auch Sie.'
    }
  },
  keysOf: {
    label: 'Öffentliche Schlüssel',
    title: (name) => `Öffentliche Schlüssel von ${name}`,
    hint: 'Ein age-Empfänger je Zeile. Andere verschlüsseln Inhalte für diesen Benutzer mit diesen Schlüsseln.',
    saved: 'Öffentliche Schlüssel gespeichert.'
  },
  tokens: {
    lead: 'Tokens geben Programmen und Personen Zugriff auf die APIs.',
    none: 'Es gibt keine Tokens. Jedes Token gehört einem Benutzer.',
    forUser: 'Token für einen Benutzer erstellen',
    add: 'Neues Token',
    titleOf: (name) => `Neues Token für ${name}`,
    added: 'Token erstellt.',
    user: 'Benutzer',
    scope: 'Umfang',
    scopes: {
      full: 'alles, was die Rolle erlaubt',
      'read-only': 'keine Änderungen',
      'add-only': 'nur Uploads',
      deploy: 'Uploads und Aliasse'
    },
    lifetime: 'Gültigkeit',
    active: 'aktiv',
    current: 'diese Sitzung',
    expired: 'abgelaufen',
    revokedState: 'widerrufen',
    revoke: 'Widerrufen',
    revokeTitle: (name) => `${name} widerrufen?`,
    revokeMeaning: 'Das Token und seine Sitzungen werden auf allen Peers ungültig. Das ist endgültig.',
    endsSession: 'Das beendet auch Ihre aktuelle Sitzung.',
    revoked: 'Token widerrufen.',
    lifetimeHint: 'Zum Beispiel 12h oder 90d. Leer: so lange wie möglich.',
    confirm: 'Ihr Passwort oder Token',
    confirmHint: 'Ohne diese Angabe läuft das neue Token mit Ihrer Sitzung ab, spätestens in 12 Stunden.'
  },
  policies: {
    lead: 'Richtlinien legen fest, wie viele Kopien ein Pin hat und welche Peers sie speichern dürfen.',
    none: 'Es gibt keine Richtlinien. Legen Sie eine an, um Kopien in einer Region zu halten oder auf Standorte zu verteilen.',
    add: 'Richtlinie anlegen',
    editTitle: (name) => `Richtlinie ${name} ändern`,
    rules: 'Regeln',
    peers: 'Geeignete Peers',
    isDefault: 'Standard',
    compliant: 'keine Verstöße',
    unsatisfiable: 'nicht erfüllbar',
    violations: (number) => count(number, 'Verstoß', 'Verstöße'),
    require: 'Nötige Tags',
    forbid: 'Verbotene Tags',
    spreadTag: 'Verteilen über Tag',
    spreadAtLeast: 'Mindestzahl verschiedener Werte',
    spreadOver: (number, tag) => `Verteilt über mindestens ${number} Werte von ${tag}`,
    after: (age, name) => `Nach ${age}: Richtlinie ${name}`,
    advanced: 'Übergänge und Vertrauen',
    afterAge: 'Übergang nach',
    afterPolicy: 'Nächste Richtlinie',
    changesPerHour: 'Übergänge pro Stunde',
    allowUntrusted: 'Tags nicht vertrauenswürdiger Peers akzeptieren',
    dryRun: 'Probelauf',
    apply: 'Anwenden',
    applied: 'Richtlinie angewendet. Vorhandene Pins ziehen bei der Umverteilung um.',
    eligible: (number) => `Probelauf: ${count(number, 'Peer ist', 'Peers sind')} geeignet.`,
    noMoves: 'Kein vorhandener Pin muss umziehen.',
    moves: (number, size, isComplete) =>
      `Die Umverteilung bräuchte ${isComplete ? '' : 'mehr als '}${count(number, 'Umzug', 'Umzüge')} (${size}).`,
    conflict:
      'Nichts wurde gespeichert, weil es eine andere Version dieser Richtlinie gibt. Wiederholen Sie den Probelauf, um sie zu ersetzen.',
    removedMeanwhile:
      'Nichts wurde gespeichert, weil die Richtlinie entfernt wurde. Wiederholen Sie den Probelauf, um sie neu anzulegen.',
    theirs: 'Version, die Sie ersetzen würden',
    setDefault: 'Als Standard',
    unsetDefault: 'Standard aufheben',
    defaultMeaning: 'Die Standardrichtlinie gilt für neue Pins ohne Richtlinie und ohne Zahl der Kopien.',
    defaultSaved: 'Standardrichtlinie geändert.',
    removeMeaning: 'Sie können nur eine unbenutzte Richtlinie entfernen.',
    removed: 'Richtlinie entfernt.',
    nameTaken: 'Eine Richtlinie mit diesem Namen gibt es schon. Wählen Sie einen anderen, oder ändern Sie jene.'
  },
  aliases: {
    lead: 'Ein Alias ist ein fester Name für wechselnde Inhalte, etwa eine Website.',
    none: 'Es gibt keine Aliasse. Veröffentlichen Sie eine Version, oder nennen Sie beim Hochladen einen Alias.',
    current: 'Aktuelle Version',
    newest: 'Neueste Version',
    deployed: 'Veröffentlicht',
    versions: 'Versionen',
    description: 'Beschreibung',
    states: {
      current: 'aktuell',
      pending: 'ausstehend',
      retrying: 'wird wiederholt',
      previous: 'früher',
      failed: 'fehlgeschlagen'
    },
    keeps: (number) => `Dieser Alias behält ${count(number, 'Version', 'Versionen')}.`,
    deploy: 'Version veröffentlichen',
    uploadHint: 'Lokale Dateien veröffentlichen Sie unter Hinzufügen.',
    deploying: 'Version hinzugefügt. Der Alias wechselt, sobald der Inhalt repliziert ist.',
    rollBack: 'Zurücksetzen',
    rollBackTitle: (name, version) => `${name} auf Version ${version} zurücksetzen?`,
    rollBackMeaning:
      'Das fügt eine Version mit dem früheren Inhalt hinzu. Besucher erhalten sie, sobald ihre Kopien bestätigt sind.',
    rolledBack: 'Zurücksetzen gestartet.',
    removeMeaning: 'Websites mit diesem Alias funktionieren nicht mehr, und alle seine Versionen werden entfernt.',
    removed: 'Alias entfernt.'
  },
  trash: {
    lead: 'Peers behalten entfernte Pins für die Dauer in cluster.trash_retention, solange der Speicherplatz reicht.',
    none: 'Der Papierkorb ist leer.',
    removed: 'Entfernt',
    due: 'Löschung',
    restore: 'Wiederherstellen',
    restoreNamed: (name) => `${name} wiederherstellen?`,
    restoreMeaning: 'Der Pin kehrt mit seinen Optionen und Besitzern zurück. Ein verstrichenes Ablaufdatum entfällt.',
    restored: 'Pin wiederhergestellt.',
    empty: 'Papierkorb leeren',
    emptyMeaning: 'Das löscht die entfernten Pins aller Besitzer endgültig.',
    emptied: 'Papierkorb geleert.'
  },
  denylist: {
    lead: 'Der Cluster pinnt diese CIDs nicht und liefert sie nicht aus. Regeln aus .deny-Dateien fehlen hier.',
    none: 'Kein Inhalt ist gesperrt.',
    add: 'Inhalt sperren',
    reasonHint: 'Benutzer sehen den Grund nicht.',
    unpin: 'Den Inhalt auch entfernen, damit die Peers ihn löschen können',
    added: 'Inhalt gesperrt.',
    stillPinned: (number) => `Der Inhalt ist gesperrt, aber noch gespeichert: ${pins(number)} nicht entfernt.`,
    removeMeaning: 'Der Cluster nimmt diesen Inhalt wieder an und liefert ihn aus. Entfernte Pins kehren nicht zurück.',
    removed: 'Eintrag entfernt.'
  },
  webhooks: {
    lead: 'Webhooks senden signierte Ereignisse an Ihre eigenen Dienste.',
    none: 'Es gibt keine Webhooks. Legen Sie einen an, um von fertigen Pins und fehlgeschlagenen Prüfungen zu erfahren.',
    add: 'Webhook anlegen',
    added: 'Webhook angelegt.',
    secret: 'Signaturschlüssel',
    events: 'Ereignisse',
    noEvents: 'Wählen Sie mindestens ein Ereignis.',
    states: { ok: 'ok', failing: 'schlägt fehl', dropped: 'Ereignisse verworfen', unknown: 'unbekannt' },
    delivered: 'Zugestellt',
    pending: 'Ausstehend',
    dropped: 'Verworfen',
    test: 'Test senden',
    tested: 'Der Empfänger hat das Testereignis angenommen.',
    testFailed: (reason) => `Das Testereignis wurde nicht zugestellt: ${reason}`,
    removeMeaning: 'Seine ausstehenden Ereignisse werden verworfen.',
    removed: 'Webhook entfernt.'
  }
}
