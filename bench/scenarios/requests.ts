import { hash } from 'node:crypto'
import { BACKUP_FORMAT } from '@ipfs-cluster/api'
import { pinnedCids } from '../../e2e/harness/pins.ts'
import type { ImportedPeer } from '../lib/imported-peer.ts'
import { importedPeer } from '../lib/imported-peer.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { median } from '../lib/statistics.ts'

const SIZES = { small: [200], full: [100_000], large: [100_000] }
const USERS = 10
/** Pins in one restore. */
const BATCH = 500
const REPEATS = 21

const scenario = importedPeer({ name: 'requests', sizes: SIZES, isHeld: true, measure })

/** First pages of a user, while each of ten users has a request for every pin. The Go release has no users. */
export const requests: Scenario = {
  ...scenario,
  run: async (context) => (context.hasBatches ? scenario.run(context) : [])
}

async function measure({ peer }: ImportedPeer): Promise<Figure[]> {
  await peer.start()
  const send = async (path: string, init: object): Promise<string> => {
    const response = await fetch(peer.rest + path, init)
    if (response.status !== 200) throw new Error(`${path}: ${response.status} ${await response.text()}`)
    return response.text()
  }
  const cids = [...(await pinnedCids(peer))]
  await send('/users', { method: 'POST', body: '{"name":"user5"}' })
  // The response streams while the request is sent, which `fetch` does not support, so each request is small.
  for (let first = 0; first < cids.length; first += BATCH) {
    const body = backupOf(cids.slice(first, first + BATCH), first)
    const results = await send('/backup/restore', { method: 'POST', body })
    if (/"(failed|skipped)"/.test(results)) throw new Error(`the restore is incomplete: ${results.slice(0, 1000)}`)
  }
  await settled(peer.daemon)
  const { token } = JSON.parse(await send('/tokens', { method: 'POST', body: '{"user":"user5"}' })) as { token: string }
  const figures: Figure[] = []
  for (const path of ['/allocations?limit=100', '/allocations?limit=100&order=newest', '/pins?limit=100']) {
    const durations: number[] = []
    for (let n = 0; n < REPEATS; n++) {
      const start = performance.now()
      const page = await send(path, { headers: { authorization: `Bearer ${token}` } })
      durations.push(performance.now() - start)
      if (page.split('"name":"file ').length !== 101) throw new Error(`${path} did not list 100 requests`)
    }
    figures.push({ name: `GET ${path}`, value: median(durations), unit: 'ms' })
  }
  return figures
}

/** @param first - the number of the first pin */
function backupOf(cids: readonly string[], first: number): string {
  const entries = cids.map((cid, i) => {
    const n = first + i
    const request = { id: (2 ** 46 + n).toString(16).padEnd(24, '0'), cid, created: new Date(n), name: `file ${n}` }
    // Without a size, the peer would measure the pins while the pages are timed.
    return { size: 1000, requests: Array.from({ length: USERS }, (_, user) => ({ ...request, owner: `user${user}` })) }
  })
  const text = [{ backup: BACKUP_FORMAT }, ...entries].map((line) => `${JSON.stringify(line)}\n`).join('')
  return `${text}${JSON.stringify({ sha256: hash('sha256', text) })}\n`
}
