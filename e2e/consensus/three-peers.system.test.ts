import { OtlpReceiver } from '@ipfs-cluster/testing/daemon/otlp-receiver'
import type { ReceivedSpan } from '@ipfs-cluster/testing/daemon/otlp-receiver'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { rawCid } from '../harness/cids.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { MockIpfs } from '../harness/mock-ipfs.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

interface Status {
  peer_map: Record<string, { peername: string; status: string }>
}

describe('three peers', () => {
  const directories = Array.from({ length: 3 }, temporaryDirectory)
  const nodes: MockIpfs[] = []
  const peers: Peer[] = []
  let collector: OtlpReceiver

  beforeAll(async () => {
    const secret = randomBytes(32).toString('hex')
    collector = await OtlpReceiver.start()
    for (const [index, directory] of directories.entries()) {
      const ipfs = await startMockIpfs()
      nodes.push(ipfs)
      const env = {
        CLUSTER_SECRET: secret,
        CLUSTER_PEERNAME: `peer${index}`,
        CLUSTER_TRACING_OTLPENDPOINT: collector.url,
        OTEL_BSP_SCHEDULE_DELAY: '20'
      }
      const peer = await Peer.init({ directory: directory.path, ipfsPort: ipfs.port, env })
      await peer.start('ready', [
        '--tracing',
        ...(peers[0] === undefined ? [] : ['--bootstrap', peers[0].swarmAddress])
      ])
      peers.push(peer)
    }
  })
  afterAll(async () => {
    await Promise.all(peers.map(async (peer) => peer.kill()))
    await Promise.all(nodes.map(async (node) => node.stop()))
    await collector[Symbol.asyncDispose]()
    for (const directory of directories) directory[Symbol.dispose]()
  })

  it('discover each other', async () => {
    for (const peer of peers) {
      await until(async () => {
        const { stdout } = await peer.ctl('peers', 'ls')
        return stdout.match(/Sees 2 other peers/g)?.length === 3
      })
    }
  })

  it('replicate a pin with its options, and then its removal', async () => {
    const cid = rawCid('shared').toString()
    const added = await at(0).ctl('pin', 'add', '--ns', '--name', 'shared', '--metadata', 'a=b', cid)
    expect(added).toMatchObject({ code: 0, stderr: '' })
    await until(async () => (await statuses(at(2), cid)).join() === 'pinned,pinned,pinned')

    const { stdout } = await at(1).ctl('--enc', 'json', 'pin', 'ls', cid)
    expect(JSON.parse(stdout)).toMatchObject({ cid, name: 'shared', metadata: { a: 'b' } })

    await at(1).ctl('pin', 'rm', '--ns', cid)
    await until(async () => (await at(0).ctl('pin', 'ls', cid)).code === 2)
  })

  it('trace a request through all peers and their IPFS nodes', async () => {
    const cid = rawCid('traced').toString()
    const path = `/pins/${cid}`
    const pinned = await trace('POST', path, () => true)
    await until(async () => (await statuses(at(0), cid)).join() === 'pinned,pinned,pinned')
    expect(pathsOf(pinned)).toEqual(['POST /pins/{cid}'])
    // The pin queue is shared by all requests.
    expect(nodes.map(({ traceparents }) => traceparents.get('pin/add'))).toEqual(['', '', ''])

    const call = 'POST /api/v0/pin/ls'
    const asked = await trace('GET', path, (spans) => new Set(servicesOf(spans, call)).size === 3)
    expect(pathsOf(asked)).toContain(`GET /pins/{cid} > ${call}`)
    expect(pathsOf(asked)).toContain('GET /pins/{cid} > PinTracker.Status')
    const headers = nodes.map(({ traceparents }) => traceparents.get('pin/ls')?.split('-')[1])
    expect(new Set(headers)).toEqual(new Set([asked[0]?.traceId]))
    expect((await at(0).ctl('pin', 'rm', '--ns', cid)).code).toBe(0)
  })

  it('show their log, and change its levels', async () => {
    expect(await at(0).ctl('log', 'level', 'crdt', 'debug')).toMatchObject({
      code: 0,
      stdout: 'COMPONENT  LEVEL\ncrdt       debug\n'
    })
    const { stdout } = await at(0).ctl('log', 'tail')
    expect(stdout).toContain('INFO  cluster: ** IPFS Cluster is READY **\n')
  })

  it('let a killed peer catch up', async () => {
    await at(2).kill()
    const cids = Array.from({ length: 50 }, (_, n) => rawCid(`missed ${n}`).toString())
    for (const cid of cids) expect((await fetch(`${at(0).rest}/pins/${cid}`, { method: 'POST' })).status).toBe(200)
    await at(2).start('ready', ['--bootstrap', at(0).swarmAddress])
    // The newest change comes first, and what it rests upon after it.
    await until(async () => (await pinset(at(2))).length === cids.length)
    expect(new Set(await pinset(at(2)))).toEqual(new Set(cids))
  })

  it('list their pins while one of them hangs', async () => {
    const statusesOnLast = async (): Promise<ReadonlySet<string | undefined>> => {
      const lines = (await (await fetch(`${at(0).rest}/pins`)).text()).trimEnd().split('\n')
      return new Set(lines.map((line) => (JSON.parse(line) as Status).peer_map[at(2).id]?.status))
    }
    await until(async () => [...(await statusesOnLast())].join() === 'pinned')
    process.kill(at(2).daemon.pid, 'SIGSTOP')
    try {
      expect([...(await statusesOnLast())]).toEqual(['cluster_error'])
    } finally {
      process.kill(at(2).daemon.pid, 'SIGCONT')
    }
    // Its connection would end after half a minute.
  })

  /** Sends a request to the first peer, and returns the spans of its trace once they are complete. */
  async function trace(
    method: string,
    path: string,
    isComplete: (spans: readonly ReceivedSpan[]) => boolean
  ): Promise<ReceivedSpan[]> {
    const traceId = randomBytes(16).toString('hex')
    const traceparent = `00-${traceId}-${randomBytes(8).toString('hex')}-01`
    expect((await fetch(at(0).rest + path, { method, headers: { traceparent } })).status).toBe(200)
    const spans = (): ReceivedSpan[] => collector.spans.filter((span) => span.traceId === traceId)
    // The span of the request ends last on its peer.
    await until(async () => spans().some(({ name }) => name.startsWith(method)) && isComplete(spans()))
    return spans()
  }

  function at(index: number): Peer {
    const peer = peers[index]
    if (peer === undefined) throw new Error(`peer ${index} was not started`)
    return peer
  }
})

async function pinset(peer: Peer): Promise<string[]> {
  const text = await (await fetch(`${peer.rest}/allocations`)).text()
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => (JSON.parse(line) as { cid: string }).cid)
}

async function statuses(peer: Peer, cid: string): Promise<string[]> {
  const { stdout } = await peer.ctl('--enc', 'json', 'status', cid)
  return Object.values((JSON.parse(stdout) as Status).peer_map).map(({ status }) => status)
}

/** Names of the peers that have sent a span of this name, sorted. */
function servicesOf(spans: readonly ReceivedSpan[], name: string): string[] {
  return spans
    .filter((span) => span.name === name)
    .map(({ service }) => service)
    .sort()
}

/** Names of the spans, each after those of its ancestors. */
function pathsOf(spans: readonly ReceivedSpan[]): string[] {
  const byId = new Map(spans.map((span) => [span.spanId, span]))
  const pathOf = ({ name, parentId }: ReceivedSpan): string => {
    const parent = byId.get(parentId)
    return parent === undefined ? name : `${pathOf(parent)} > ${name}`
  }
  return spans.map(pathOf)
}
