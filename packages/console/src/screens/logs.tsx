import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { LogLine } from '@ipfs-cluster/api'
import { messageOf } from '../texts/message.ts'
import { State } from '../components/state.tsx'
import type { Tone } from '../components/state.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { can, client } from '../state/api.ts'
import { texts } from '../texts/index.ts'
import { LogLevels } from './log-levels.tsx'

/** Lines that are kept, the newest. */
const MAX_LINES = 1000

/** Milliseconds for which new lines are collected before they are shown. */
const PACE = 250

/** Levels that stand out. */
const TONES: Readonly<Record<string, Tone>> = { warn: 'warn', error: 'bad' }

/** Component that logs each request, also those of this page. Shown only if it is searched for. */
const ACCESS_LOG = 'restapilog'

/** The log of the peer that serves this page, as it is written. */
export function LogsScreen(): JSX.Element {
  const t = texts.value
  const { lines, error } = useLog()
  const [search, setSearch] = useState('')
  const words = search.toLowerCase()
  const isFound = ({ level, component, message }: LogLine): boolean =>
    (component !== ACCESS_LOG || words.includes(ACCESS_LOG)) &&
    `${level} ${component} ${message}`.toLowerCase().includes(words)
  return (
    <>
      <h1>{t.screens.logs}</h1>
      <div class="search">
        <input
          type="search"
          aria-label={t.logs.find}
          placeholder={t.logs.find}
          onInput={({ currentTarget }) => setSearch(currentTarget.value)}
        />
      </div>
      {can('cluster:write') && <LogLevels />}
      <p class="hint">{t.logs.hint(ACCESS_LOG)}</p>
      {error !== undefined && <p class="failure">{messageOf(error)}</p>}
      <table class="wide log">
        <thead>
          <tr>
            <th>{t.logs.time}</th>
            <th>{t.logs.level}</th>
            <th>{t.logs.component}</th>
            <th>{t.logs.message}</th>
          </tr>
        </thead>
        <tbody>
          {lines.filter(isFound).map((line, index) => (
            <tr key={lines.length - index}>
              <td>{line.time.slice('yyyy-mm-ddT'.length, -1)}</td>
              <td>
                <Level level={line.level} />
              </td>
              <td>{line.component}</td>
              <td>
                <Untrusted text={line.message} max={2000} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}

function Level({ level }: { level: string }): JSX.Element {
  const tone = TONES[level]
  return tone === undefined ? <span class="muted">{level}</span> : <State tone={tone}>{level}</State>
}

interface Log {
  /** The newest first. */
  readonly lines: readonly LogLine[]
  readonly error?: unknown
}

/** Follows the log while the screen is open. */
function useLog(): Log {
  const [log, setLog] = useState<Log>({ lines: [] })
  useEffect(() => {
    const abort = new AbortController()
    let pending: LogLine[] = []
    const timer = setInterval(() => {
      if (pending.length === 0) return
      const added = pending.toReversed()
      pending = []
      setLog(({ lines }) => ({ lines: [...added, ...lines].slice(0, MAX_LINES) }))
    }, PACE)
    const follow = async (): Promise<void> => {
      try {
        for await (const line of client.value.logs({ follow: true, signal: abort.signal })) {
          pending.push(line)
          if (pending.length > MAX_LINES) pending.shift()
        }
      } catch (error) {
        if (!abort.signal.aborted) setLog(({ lines }) => ({ lines, error }))
      }
    }
    void follow()
    return () => {
      abort.abort()
      clearInterval(timer)
    }
  }, [])
  return log
}
