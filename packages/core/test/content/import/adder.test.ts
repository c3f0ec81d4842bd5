import { readFileSync } from 'node:fs'
import { addParamsFromQuery, cidToText, defaultAddParams } from '@ipfs-cluster/api'
import { adder } from '@ipfs-cluster/core/adder'
import {
  file,
  MemorySink,
  multipartEntries,
  NO_SHARDS,
  noise,
  runAdd,
  toAsync
} from '@ipfs-cluster/testing/core/content/import/support'
import { describe, expect, it } from '@jest/globals'
import { verifyBlock } from '@ipfs-cluster/dag'
import type { AddedOutput, AddParams } from '@ipfs-cluster/api'
import type { AddEntry } from '../../../src/content/import/interface.ts'

interface RecordedOutput {
  name: string
  cid: string | null
  bytes?: number
  size?: number
  allocations?: string[]
}

interface RecordedAdd {
  name: string
  query: string
  body: string
  outputs?: RecordedOutput[]
  error?: string
}

const fixture = new URL('../../fixtures/add-unixfs.json', import.meta.url)
const { cases } = JSON.parse(readFileSync(fixture, 'utf8')) as { cases: RecordedAdd[] }

/** Converts an output to its JSON form in the Go release, without zero and empty fields. */
function toRecorded({ name, cid, bytes, size, allocations }: AddedOutput): RecordedOutput {
  return {
    name,
    cid: cid === null ? null : cidToText(cid),
    ...(bytes > 0 ? { bytes } : {}),
    ...(size > 0 ? { size } : {}),
    ...(allocations.length > 0 ? { allocations } : {})
  }
}

/** Cases that fail at the allocation of peers, which is not part of the adder. */
const ALLOCATION_CASES = ['add-not-enough-stream', 'add-not-enough-array']

describe('adds recorded from a Go peer', () => {
  const others = cases.filter(({ name }) => !ALLOCATION_CASES.includes(name))

  it.each(others)('$name', async ({ query, body, outputs = [], error }) => {
    const result = await runAdd(multipartEntries(body), addParamsFromQuery(new URLSearchParams(query)))
    expect(result.outputs.map(toRecorded)).toEqual(outputs)
    if (error === undefined) {
      expect(result.error).toBeUndefined()
      const root = outputs.at(-1)?.cid
      const isPinned = !query.includes('no-pin=true')
      expect(result.pinned.length > 0).toBe(isPinned)
      expect(result.pinned.slice(-1).map(cidToText)).toEqual(isPinned ? [root] : [])
      expect(result.sink.blocks.map(({ cid }) => cidToText(cid))).toContain(root)
    } else {
      expect((result.error as Error).message).toBe(error)
      expect(result.pinned).toEqual([])
    }
  })
})

function names(outputs: readonly AddedOutput[]): string[] {
  return outputs.map(({ name }) => name)
}

const directory = (path: string): AddEntry => ({ path, kind: 'directory' })

describe('outputs', () => {
  it('list files in order, then directories bottom-up, sorted by name', async () => {
    const { outputs } = await runAdd([
      file('d/b/2', '2'),
      file('d/z', 'z'),
      file('d/a/x/1', '1'),
      directory('d/c'),
      file('d/b/1', '1')
    ])
    expect(names(outputs)).toEqual(['d/b/2', 'd/z', 'd/a/x/1', 'd/b/1', 'd/a/x', 'd/a', 'd/b', 'd/c', 'd'])
  })

  it('include directories of any depth', async () => {
    const depth = 8000
    const { outputs, error } = await runAdd([file('d/'.repeat(depth) + 'f', 'x')])
    expect(error).toBeUndefined()
    expect(outputs).toHaveLength(depth + 1)
    expect(outputs.at(-1)?.name).toBe('d')
    expect(outputs[1]?.name).toBe('d/'.repeat(depth - 1) + 'd')
  })

  it('include each of several roots, all of which are pinned', async () => {
    const entries = [file('a/1', '1'), file('b', '2'), file('b', '2'), file('c/1', '3')]
    const { outputs, pinned, sink } = await runAdd(entries)
    expect(names(outputs)).toEqual(['a/1', 'a', 'b', 'b', 'c/1', 'c'])
    const roots = ['a', 'b', 'c'].map((root) => outputs.find(({ name }) => name === root)?.cid)
    expect(pinned).toEqual(roots)
    const pinnedByNode = sink.blocks.filter(({ pin }) => pin === true).map(({ cid }) => cidToText(cid))
    expect(new Set(pinnedByNode)).toEqual(new Set(pinned.map(cidToText)))
    // A root has its own content only.
    const alone = await runAdd([file('c/1', '3')])
    expect(outputs.at(-1)?.cid).toEqual(alone.outputs.at(-1)?.cid)
  })

  it('name an entry without a name by its CID in a wrapping directory', async () => {
    const { outputs, sink } = await runAdd([file('', 'content')], { wrap: true })
    expect(names(outputs)).toEqual(['', ''])
    const root = sink.blocks.at(-1)
    expect(Buffer.from(root!.data).includes(cidToText(outputs[0]!.cid!))).toBe(true)
  })

  it('are the same for paths with dots and duplicate slashes', async () => {
    const plain = await runAdd([file('d/x/y', '1')])
    const odd = await runAdd([file('../d//./x/z/../y', '1')])
    expect(odd.outputs).toEqual(plain.outputs)
  })

  it('include the later of two files with the same name', async () => {
    const { outputs } = await runAdd([file('d/x', 'first'), file('d/x', 'second')])
    const once = await runAdd([file('d/x', 'second')])
    expect(outputs.at(-1)?.cid).toEqual(once.outputs.at(-1)?.cid)
  })

  it('include the progress every 256 KiB and at the end, with the path below the root', async () => {
    const kib = 1024
    const { outputs } = await runAdd([file('d/sub/f', noise(600 * kib))], { progress: true })
    expect(outputs.filter(({ cid }) => cid === null).map(({ name, bytes }) => [name, bytes])).toEqual([
      ['sub/f', 256 * kib],
      ['sub/f', 512 * kib],
      ['sub/f', 600 * kib]
    ])
  })
})

it('a file with a source can be added without a copy, directories and symlinks always', async () => {
  const entries = (): AddEntry[] => [
    { ...file('d/f', 'text'), source: '/d/f' },
    { ...file('d/l', 'f'), kind: 'symlink' }
  ]
  const { outputs, error } = await runAdd(entries(), { noCopy: true, rawLeaves: true })
  const plain = await runAdd(entries(), { rawLeaves: true })
  expect(error).toBeUndefined()
  expect(outputs).toEqual(plain.outputs)
})

it.each(['size-1000', 'rabin-100-500-1000', 'buzhash'])(
  'the blocks do not depend on the pieces in which content arrives: %s',
  async (chunker) => {
    const content = noise(600_000)
    const whole = await runAdd([file('f', content)], { chunker })
    for (const size of [997, 1000, 65_536]) {
      const pieces = function* (): Generator<Uint8Array> {
        // Pieces from the network do not share memory either.
        for (let i = 0; i < content.length; i += size) yield content.slice(i, i + size)
      }
      const { sink } = await runAdd([file('f', toAsync(pieces()))], { chunker })
      // Verified at the end, since no block may be overwritten later.
      for (const block of sink.blocks) verifyBlock(block)
      expect(sink.blocks.map(({ cid }) => cid.toString())).toEqual(whole.sink.blocks.map(({ cid }) => cid.toString()))
    }
  }
)

describe('invalid content', () => {
  it.each<[string, AddEntry[], Partial<AddParams>, object]>([
    ['no entry', [], {}, { code: 'ERR_BAD_REQUEST', message: 'there is nothing to add' }],
    ['an empty CAR', [file('a', '')], { format: 'car' }, { code: 'ERR_BAD_CAR', message: 'unexpected EOF' }],
    [
      'a block larger than a shard',
      [file('a', 'text')],
      { shard: true, shardSize: 10 },
      { code: 'ERR_ADD_OPTION', message: "block doesn't fit in empty shard: shard size too small?" }
    ],
    ['a file without a source for nocopy', [file('a', '')], { noCopy: true }, { code: 'ERR_ADD_OPTION' }],
    ['a directory with the name of a file', [file('d/a', ''), file('d/a/b', '')], {}, { code: 'ERR_BAD_REQUEST' }],
    ['a file with the name of a directory', [file('d/a/b', ''), file('d/a', '')], {}, { code: 'ERR_BAD_REQUEST' }],
    [
      'a symlink that is too long',
      [{ ...file('l', noise(70_000)), kind: 'symlink' }],
      {},
      { code: 'ERR_TOO_LARGE', message: 'the target of l exceeds 65536 bytes. Shorten it' }
    ]
  ])('is rejected: %s', async (_, entries, params, expected) => {
    const { error, pinned } = await runAdd(entries, params)
    expect(error).toMatchObject(expected)
    expect(pinned).toEqual([])
  })
})

describe('an add that fails', () => {
  /** Breaks off after some bytes. */
  const failing = async function* (): AsyncGenerator<Uint8Array> {
    yield noise(300_000)
    throw new Error('the client is gone')
  }
  /** Never ends. */
  const hanging = async function* (): AsyncGenerator<Uint8Array> {
    yield noise(600_000)
    await new Promise(() => {})
  }

  it('because the content breaks off pins nothing and aborts the sink', async () => {
    const { error, pinned, sink } = await runAdd([file('a', '1'), file('b', failing())])
    expect(error).toEqual(new Error('the client is gone'))
    expect(pinned).toEqual([])
    expect(sink.isClosed).toBe(false)
    expect(sink.abortReason).toBe(error)
  })

  it('because it is aborted ends at once, even when the content hangs', async () => {
    const controller = new AbortController()
    const sink = new MemorySink()
    const put = sink.put.bind(sink)
    sink.put = (block) => {
      setImmediate(() => controller.abort(new Error('enough')))
      return put(block)
    }
    const { error, pinned } = await runAdd([file('b', hanging())], {}, { signal: controller.signal, sink })
    expect(error).toEqual(new Error('enough'))
    expect(pinned).toEqual([])
    expect(sink.abortReason).toBe(error)
  })

  it('because the sink fails ends at once, even when the content hangs', async () => {
    const sink = new MemorySink()
    sink.put = () => {
      setImmediate(() => sink.fail(new Error('disk full')))
      return undefined
    }
    const { error, pinned } = await runAdd([file('b', hanging())], {}, { sink })
    expect(error).toEqual(new Error('disk full'))
    expect(pinned).toEqual([])
  })

  it('because the blocks are not stored yields no last output', async () => {
    const sink = new MemorySink()
    sink.close = async () => {
      throw new Error('disk full')
    }
    const { error, outputs, pinned } = await runAdd([file('d/a', '1')], {}, { sink })
    expect(error).toEqual(new Error('disk full'))
    expect(names(outputs)).toEqual(['d/a'])
    expect(pinned).toEqual([])
  })

  it('because there are too few peers yields no output and reads no content', async () => {
    let isRead = false
    const content = async function* (): AsyncGenerator<Uint8Array> {
      isRead = true
      yield noise(10)
    }
    const component = adder()({
      openSink: async () => {
        throw new Error('not enough peers')
      },
      pin: async () => {},
      shards: NO_SHARDS
    })
    const outputs = component.add(toAsync([file('a', content())]), defaultAddParams())
    await expect(Array.fromAsync(outputs)).rejects.toThrow('not enough peers')
    expect(isRead).toBe(false)
  })

  it('because the caller ends the iteration pins nothing and aborts the sink', async () => {
    const sink = new MemorySink()
    const pinned: unknown[] = []
    const pin = async (roots: readonly unknown[]): Promise<void> => void pinned.push(...roots)
    const component = adder()({ openSink: async () => sink, pin, shards: NO_SHARDS })
    let isClosed = false
    const entries = async function* (): AsyncGenerator<AddEntry> {
      try {
        for (let i = 0; i < 100; i++) yield file(`d/${i}`, 'x')
      } finally {
        isClosed = true
      }
    }
    for await (const { name } of component.add(entries(), defaultAddParams())) if (name === 'd/3') break
    expect(pinned).toEqual([])
    expect(isClosed).toBe(true)
    expect(sink.abortReason).toBeInstanceOf(Error)
  })
})

describe('the pin', () => {
  it('is recursive, and made after all blocks are stored and before the last output', async () => {
    const events: string[] = []
    const sink = new MemorySink()
    sink.close = async () => {
      events.push('stored')
    }
    const component = adder()({
      shards: NO_SHARDS,
      openSink: async () => sink,
      pin: async (_, pinOptions, allocations) => {
        events.push(
          `pinned ${pinOptions.name} ${pinOptions.mode} ${String(pinOptions.pinUpdate)} on ${allocations.length}`
        )
      }
    })
    const params = { ...defaultAddParams(), name: 'n', mode: 'direct' as const }
    for await (const { name } of component.add(toAsync([file('d/a', '1')]), params)) events.push(name)
    expect(events).toEqual(['d/a', 'stored', 'pinned n recursive null on 1', 'd'])
  })
})

describe('back-pressure', () => {
  it('stops reading content while the sink is busy', async () => {
    let isFree = Promise.withResolvers<void>()
    let taken = 0
    let read = 0
    const sink = new MemorySink()
    const waits: Promise<void>[] = []
    Object.assign(sink, {
      put: ({ data }: { data: Uint8Array }) => {
        taken += data.length
        if (taken < 2 ** 20) return undefined
        waits.push(isFree.promise)
        return isFree.promise
      }
    })
    const content = async function* (): AsyncGenerator<Uint8Array> {
      for (; read < 64 * 2 ** 20; read += 65_536) yield new Uint8Array(65_536)
    }
    const done = runAdd([file('f', content())], {}, { sink })
    while (waits.length === 0) await new Promise(setImmediate)
    for (let i = 0; i < 100; i++) await new Promise(setImmediate)
    expect(read).toBeLessThan(2 * 2 ** 20)
    isFree.resolve()
    isFree = Promise.withResolvers<void>()
    isFree.resolve()
    expect((await done).error).toBeUndefined()
    expect(read).toBe(64 * 2 ** 20)
  })

  it('yields to the event loop while the nodes of a large directory are built', async () => {
    // Nothing else in this add waits for the event loop.
    const files = Array.from({ length: 20_000 }, (_, i) => file(`directory/${i}`, ''))
    let turns = 0
    let timer = setImmediate(function count() {
      turns++
      timer = setImmediate(count)
    })
    const { error } = await runAdd(files)
    clearImmediate(timer)
    expect(error).toBeUndefined()
    expect(turns).toBeGreaterThan(1)
  })
})
