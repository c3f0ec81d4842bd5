import { cborBlock } from '@ipfs-cluster/dag'
import { asVersion2, blockOf, carOf } from '@ipfs-cluster/testing/core/content/import/car/cars'
import { hasherOf } from '../../packages/lib/dag/src/hashers.ts'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import type { Block } from '../../packages/core/src/ipfs/interface.ts'

/** A CAR, and the readers that accept it. Ours accepts it if one of them does. */
interface CarForm {
  name: string
  root: string
  bytes: Buffer
  go: boolean
  /** Undefined if it depends on the version. */
  kubo: boolean | undefined
}

const withDigest = (text: string, code: number, digest: Uint8Array): Block => ({
  cid: CID.createV1(0x55, create(code, digest)),
  data: Buffer.from(text)
})
const resized = (hash: string, size: number): Block => {
  const hasher = hasherOf(hash)!
  return withDigest(hash, hasher.code, hasher.digest(Buffer.from(hash), size).subarray(0, size))
}

const leaf = blockOf('raw')
const parent = cborBlock({ leaf: leaf.cid })
const directory = blockOf(Buffer.from('0a020801', 'hex'), 'sha2-256', 0x70)
const plain = await carOf([leaf])
const sections = plain.subarray(plain[0]! + 1)
const ROOT = `d82a582500${Buffer.from(leaf.cid.bytes).toString('hex')}`
const ROOTS = '65726f6f7473'
const VERSION = '6776657273696f6e'

function form(name: string, readers: 'both' | 'go' | 'kubo' | 'none', bytes: Buffer, root = leaf.cid): CarForm {
  return {
    name,
    bytes,
    root: root.toString(),
    go: ['both', 'go'].includes(readers),
    kubo: ['both', 'kubo'].includes(readers)
  }
}

async function single(name: string, readers: 'both' | 'kubo', block: Block): Promise<CarForm> {
  return form(name, readers, await carOf([block]), block.cid)
}

function withHeader(hex: string): Buffer {
  return Buffer.concat([Buffer.from([hex.length / 2]), Buffer.from(hex, 'hex'), sections])
}

/** The branches of the readers in go-car (the Go release) and go-car/v2 (Kubo). */
export const CAR_FORMS: readonly CarForm[] = [
  form('CARv1', 'both', plain),
  ...[1, 100, 1 << 20].map((n) => form(`${n} bytes of zero padding`, 'go', Buffer.concat([plain, Buffer.alloc(n)]))),
  form('CARv2', 'kubo', asVersion2(plain)),
  form('CARv2 with padding and an index', 'kubo', asVersion2(plain, { padding: 77, index: Buffer.from('index') })),
  form('CARv2 followed by zeros', 'kubo', Buffer.concat([asVersion2(plain), Buffer.alloc(100)])),
  form('unsorted header keys', 'both', withHeader(`a2${VERSION}01${ROOTS}81${ROOT}`)),
  form('a header with a long integer', 'both', withHeader(`a2${ROOTS}81${ROOT}${VERSION}1801`)),
  {
    ...form('a header of indefinite length', 'go', withHeader(`bf${ROOTS}9f${ROOT}ff${VERSION}01ff`)),
    kubo: undefined
  },
  form('a long varint', 'go', Buffer.concat([Buffer.from([plain[0]! | 0x80, 0]), plain.subarray(1)])),
  form('duplicate blocks', 'both', await carOf([leaf, leaf])),
  form('an unreferenced block', 'both', await carOf([leaf, blockOf('other')])),
  form('the root first', 'both', await carOf([parent, leaf]), parent.cid),
  form('the root last', 'both', await carOf([leaf, parent], [parent.cid]), parent.cid),
  form('two roots', 'kubo', await carOf([leaf, parent], [parent.cid, leaf.cid])),
  form('a CIDv0 root of a CIDv1 block', 'both', await carOf([directory], [directory.cid.toV0()]), directory.cid.toV0()),
  await single('CIDv0', 'both', { ...directory, cid: directory.cid.toV0() }),
  await single('an empty block', 'both', blockOf('')),
  await single('a block of 2 MiB', 'both', blockOf(Buffer.alloc(2 << 20))),
  await single('an identity CID', 'both', withDigest('inline', 0, Buffer.from('inline'))),
  await single('a truncated digest', 'both', resized('sha2-256', 20)),
  await single('an extended BLAKE3 digest', 'kubo', resized('blake3', 64)),
  await single('blake2b-160', 'both', blockOf('b', 'blake2b-160')),
  await single('dag-json', 'kubo', blockOf('{"a":1}', 'sha2-256', 0x0129)),
  await single('json', 'kubo', blockOf('{"b":1}', 'sha2-256', 0x0200)),
  await single('cbor', 'kubo', blockOf(Buffer.from([1]), 'sha2-256', 0x51)),
  form('a truncated block', 'none', plain.subarray(0, -1)),
  form('a corrupt block', 'none', await carOf([{ ...leaf, data: Buffer.from('bad') }])),
  form('version 3', 'none', withHeader(`a2${ROOTS}81${ROOT}${VERSION}03`))
]

/** Uploads a CAR. @returns true if the response confirms its root */
export async function accepts(url: string, { bytes, root }: CarForm): Promise<boolean> {
  const body = new FormData()
  body.append('file', new Blob([Buffer.from(bytes)]), 'test.car')
  // A server that rejects a large upload may close the connection first.
  const response = await fetch(url, { method: 'POST', body }).catch(() => undefined)
  const text = (await response?.text().catch(() => '')) ?? ''
  return response?.ok === true && text.includes(`"${root}"`) && !/"PinErrorMsg":"[^"]/.test(text)
}
