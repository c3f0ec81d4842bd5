import { readFileSync } from 'node:fs'

/** Recorded exchange with a Go peer. */
export interface Case {
  name: string
  note: string
  api: 'rest' | 'pinsvc' | 'proxy'
  peer: number
  before?: Before[]
  /** Changes to the default `service.json`. */
  config?: Record<string, Record<string, unknown>>
  /** True if the documents of the response have no order. */
  unordered?: boolean
  request: {
    method: string
    path: string
    headers?: Record<string, string>
    body?: string
    body_encoding?: 'base64'
    tls?: boolean
    /** Exact bytes of the request. */
    raw?: string
  }
  response: Recorded
  volatile?: Volatile[]
}

/** Recorded response. */
export interface Recorded {
  /** 0 if the connection was closed without a response. */
  status: number
  headers: [string, string][]
  framing: string
  body_kind: 'json' | 'ndjson' | 'text' | 'empty'
  body: string
  trailers?: [string, string][] | null
}

/** Value in a response that differs between peers or times. */
export interface Volatile {
  /** Path: `body.a`, `[]` for each element, `{peer}` for each peer id, `{keys}` for the keys themselves. */
  at: string
  kind: string
}

export type Before =
  | { wait_status: { cid: string; statuses: string[]; timeout_s: number } }
  | { sleep_s: number }
  | { do: string }

export interface Transcript {
  file: string
  title: string
  setup: Record<string, unknown>
  vars: { peers: { id: string; peername?: string; ipfs?: string }[]; cids?: Record<string, string> }
  cases: Case[]
}

/**
 * Loads a transcript from the fixtures.
 *
 * @param ids - our peer IDs by the recorded ones
 */
export function loadTranscript(name: string, ids: Readonly<Record<string, string>> = {}): Transcript {
  let text = readFileSync(new URL(`../../../packages/http/test/fixtures/http/${name}.json`, import.meta.url), 'utf8')
  for (const [recorded, ours] of Object.entries(ids)) text = text.replaceAll(recorded, ours)
  return JSON.parse(text) as Transcript
}
