import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { ctl, OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { download } from '../lib/load.ts'
import { noise } from '../lib/noise.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { ipfs, post, Stack } from '../lib/stack.ts'

const MIB = 1 << 20
const THREE = 'replication-min=3&replication-max=3'
const CLIENTS = 16
const READS = 4
/** Between the IPFS nodes of a wide-area network, in milliseconds. */
export const ROUND_TRIP = 80
/** Between continents, in milliseconds. */
const LONG_ROUND_TRIP = 120
const SIZES = {
  small: { large: 4, files: 100, nested: 100, adds: 32 },
  full: { large: 128, files: 2000, nested: 1000, adds: 1000 }
}

/**
 * Real content on three peers with three replicas: ours with the embedded node, and the Go release with Kubo. Each step ends
 * when all three IPFS nodes have the pin.
 */
export const content: Scenario = {
  name: 'content',
  async run(context) {
    if (!Stack.supports(context)) return []
    const { large, files, nested, adds } = SIZES[context.scale === 'small' ? 'small' : 'full']
    const figures: Figure[] = []
    {
      await using stack = new Stack(context)
      const steps = await Steps.start(stack, 0)
      figures.push(
        { name: 'idle: memory', value: stack.memory(), unit: 'MiB' },
        ...(await steps.add(`add a file of ${large} MiB`, largeFile(large, 1000))),
        ...(await steps.add(`add a tree of ${files} files`, tree(files, 10_000))),
        ...(await steps.pin(`pin a file of ${large} MiB`, largeFile(large, 2000))),
        ...(await steps.read(`read a file of ${large} MiB ${READS} times through the gateway`, large, 3000)),
        ...(await steps.pin(`pin a tree of ${files} files`, tree(files, 20_000))),
        ...(await steps.addEach(`add ${adds} files of 8 KiB one by one`, adds))
      )
    }
    {
      await using stack = new Stack(context)
      const steps = await Steps.start(stack, ROUND_TRIP)
      figures.push(...(await steps.pin(`pin a tree of ${files} files at ${ROUND_TRIP} ms`, tree(files, 20_000))))
    }
    // The Go release has no `get`.
    if (context.bins !== OUR_BINS || context.isPublishedOnly) return figures
    await using stack = new Stack(context)
    const steps = await Steps.start(stack, LONG_ROUND_TRIP)
    const subject = `${nested} files in 111 directories at ${LONG_ROUND_TRIP} ms`
    return [
      ...figures,
      ...(await steps.pin(`pin ${subject}`, nestedTree(nested, 30_000))),
      ...(await steps.get(`get ${subject}`, nestedTree(nested, 40_000)))
    ]
  }
}

export class Steps {
  readonly #stack: Stack
  readonly #first: Peer

  private constructor(stack: Stack) {
    this.#stack = stack
    this.#first = stack.cluster.at(0)
  }

  static async start(stack: Stack, roundTrip: number): Promise<Steps> {
    for (let i = 0; i < 3; i++) await stack.add(roundTrip)
    await stack.cluster.settled()
    const steps = new Steps(stack)
    await steps.add('warm-up', largeFile(2, 0))
    return steps
  }

  add(name: string, files: FormData): Promise<Figure[]> {
    return this.#stack.measure(name, async () => this.#untilPinned(await this.#upload(files)))
  }

  /** Pins content that the first node has. */
  async pin(name: string, files: FormData): Promise<Figure[]> {
    const cid = lastMatch(await ipfs(this.#first, 'add?quieter=true', files), /"Hash":"(\w+)"/g)
    return this.#stack.measure(name, async () => {
      await post(`${this.#first.rest}/pins/${cid}?${THREE}`)
      await this.#untilPinned(cid)
    })
  }

  /** Downloads content that only the first node has through the second peer. */
  async get(name: string, files: FormData): Promise<Figure[]> {
    const cid = lastMatch(await ipfs(this.#first, 'add?quieter=true', files), /"Hash":"(\w+)"/g)
    using directory = temporaryDirectory()
    const words = ['get', '--output', join(directory.path, 'tree'), cid]
    return await this.#stack.measure(name, () => ctl(this.#stack.cluster.at(1), words))
  }

  async read(name: string, mebibytes: number, seed: number): Promise<Figure[]> {
    const cid = await this.#upload(largeFile(mebibytes, seed))
    await this.#untilPinned(cid)
    return this.#stack.measure(name, async () => {
      for (let i = 0; i < READS; i++)
        await download(this.#stack.gatewayPort(this.#first), `/ipfs/${cid}`, mebibytes * MIB)
    })
  }

  addEach(name: string, count: number): Promise<Figure[]> {
    const numbers = Array.from({ length: count }, (_, i) => i).values()
    const client = async (): Promise<void> => {
      let last: string | undefined
      for (const i of numbers) last = await this.#upload(formOf([['file', noise(100_000 + i, 8192)]]))
      if (last !== undefined) await this.#untilPinned(last)
    }
    return this.#stack.measure(name, () => Promise.all(Array.from({ length: CLIENTS }, client)))
  }

  async #upload(files: FormData): Promise<string> {
    return lastMatch(await post(`${this.#first.rest}/add?stream-channels=false&${THREE}`, files), /"cid":"(\w+)"/g)
  }

  async #untilPinned(cid: string): Promise<void> {
    for (const peer of this.#stack.cluster.peers) await untilPinned(peer, cid)
  }
}

/** Polls less often as time passes, which keeps both the error and the load near 3%. */
async function untilPinned(peer: Peer, cid: string): Promise<void> {
  const start = performance.now()
  while ((await ipfs(peer, `pin/ls?type=recursive&arg=${cid}`).catch(() => undefined)) === undefined) {
    if (!peer.running) throw new Error(`the peer has exited:\n${peer.daemon.stderr}`)
    await sleep(Math.max(20, (performance.now() - start) / 30))
  }
}

function lastMatch(text: string, pattern: RegExp): string {
  return [...text.matchAll(pattern)].at(-1)?.[1] ?? ''
}

export function largeFile(mebibytes: number, seed: number): FormData {
  return formOf([['file', noise(seed, mebibytes * MIB)]])
}

/** Files of 1 to 23 KiB, 50 in each directory. */
export function tree(count: number, seed: number): FormData {
  const entries: [string, Uint8Array<ArrayBuffer> | undefined][] = [['tree', undefined]]
  for (let i = 0; i < count; i++) {
    const directory = `tree/${Math.floor(i / 50)}`
    if (i % 50 === 0) entries.push([directory, undefined])
    entries.push([`${directory}/${i}`, noise(seed + i, 1024 * (1 + (i % 23)))])
  }
  return formOf(entries)
}

/** Files of 4,000 bytes in ten directories with ten subdirectories each. @param count - a multiple of 100 */
function nestedTree(count: number, seed: number): FormData {
  const entries: [string, Uint8Array<ArrayBuffer> | undefined][] = [['tree', undefined]]
  for (let i = 0; i < 100; i++) {
    const parent = `tree/${Math.floor(i / 10)}`
    if (i % 10 === 0) entries.push([parent, undefined])
    entries.push([`${parent}/${i}`, undefined])
    for (let file = i; file < count; file += 100) entries.push([`${parent}/${i}/${file}`, noise(seed + file, 4000)])
  }
  return formOf(entries)
}

/** @param entries - paths, with the bytes of a file or undefined for a directory */
export function formOf(entries: readonly [string, Uint8Array<ArrayBuffer> | undefined][]): FormData {
  const form = new FormData()
  for (const [path, bytes] of entries) {
    const type = bytes === undefined ? 'application/x-directory' : 'application/octet-stream'
    form.append('file', new Blob(bytes === undefined ? [] : [bytes], { type }), encodeURIComponent(path))
  }
  return form
}
