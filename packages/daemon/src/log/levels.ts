/** The severity of each level. */
const SEVERITIES = { debug: 0, info: 1, warn: 2, error: 3, dpanic: 4, panic: 5, fatal: 6 } as const

export type Level = keyof typeof SEVERITIES

/** Names of all levels, the most verbose first. */
export const LEVELS = Object.keys(SEVERITIES) as readonly Level[]

/** Levels of verbose components, which `--loglevel LEVEL` does not change. */
const VERBOSE_COMPONENTS: Readonly<Record<string, Level>> = {
  'p2p-gorpc': 'error',
  swarm2: 'error',
  raftlib: 'error',
  'libp2p-raft': 'fatal',
  badger: 'info',
  badger3: 'info',
  pebble: 'warn'
}

/** The name that stands for all components. */
export const ALL = 'all'

/** The component of the audit log. Its level is fixed, because the audited roles can change log levels. */
export const AUDIT = 'audit'

/** The log level of each component. */
export class LogLevels {
  #all: Level
  readonly #byComponent: Map<string, Level>

  constructor(all: Level, byComponent: ReadonlyMap<string, Level>) {
    this.#all = all
    this.#byComponent = new Map(byComponent)
  }

  of(component: string): Level {
    return component === AUDIT ? 'info' : (this.#byComponent.get(component) ?? this.#all)
  }

  passes(component: string, level: Level): boolean {
    return SEVERITIES[level] >= SEVERITIES[this.of(component)]
  }

  set(component: string, level: Level): void {
    this.#byComponent.set(component, level)
  }

  setAll(level: Level): void {
    this.#byComponent.clear()
    this.#all = level
  }
}

/** The parsed flags `--debug` and `--loglevel`. */
export interface LogLevelsRead {
  levels: LogLevels
  /** Components that were given twice; the last level counts. */
  duplicates: string[]
  /** A malformed item. If it is set, do not use the levels. */
  malformed?: string
}

/**
 * Parses log levels: `LEVEL` for all components, `COMPONENT:LEVEL` for one. Unknown levels are ignored.
 */
export function readLogLevels({ debug, loglevel }: { debug: boolean; loglevel: string }): LogLevelsRead {
  if (debug) return { levels: new LogLevels('debug', new Map()), duplicates: [] }
  const given = new Map<string, string>()
  const duplicates: string[] = []
  for (const item of loglevel.split(',').filter((text) => text !== '')) {
    const [first = '', second, ...rest] = item.split(':')
    if (rest.length > 0) return { levels: new LogLevels('info', new Map()), duplicates, malformed: item }
    const component = second === undefined ? ALL : first
    if (given.has(component)) duplicates.push(component)
    given.set(component, second ?? first)
  }
  const byComponent = new Map<string, Level>(Object.entries(VERBOSE_COMPONENTS))
  for (const [component, name] of given) {
    const level = levelNamed(name)
    if (component !== ALL && level !== undefined) byComponent.set(component, level)
  }
  return { levels: new LogLevels(levelNamed(given.get(ALL) ?? '') ?? 'info', byComponent), duplicates }
}

/** Returns the level with a name, ignoring case; undefined if there is none. */
export function levelNamed(name: string): Level | undefined {
  const lower = name.toLowerCase()
  return Object.hasOwn(SEVERITIES, lower) ? (lower as Level) : undefined
}
