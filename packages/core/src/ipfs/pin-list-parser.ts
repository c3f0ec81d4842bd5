import { cidToText, tryParseCid } from '@ipfs-cluster/api'
import type { IpfsPin } from './interface.ts'
import { JsonObjects } from './json-objects.ts'
import { endObjects, parseObjects } from './kubo-rpc.ts'
import type { PinLsObject } from './pin-status.ts'
import { parsePin } from './pin-status.ts'

const LINE_FEED = 0x0a

/**
 * CIDs that need not be decoded, since they have only this text: those with a SHA2-256 digest and a short codec. Digits
 * are repeated here, because a quantifier takes twice the time.
 */
const COMMON_CID = `Qm${'[1-9A-HJ-NP-Za-km-z]'.repeat(44)}|ba[ef][a-z2-7][br]ei[a-h]${'[a-z2-7]'.repeat(50)}[aeimquy4]`

/**
 * The usual form of a line, with a common CID or another one. A regular expression is fast from the start: comparing
 * bytes took 20 times longer in the first listings of a process, before V8 had compiled that.
 */
const USUAL_LINE = new RegExp(`\\{"Cid":"(?:(${COMMON_CID})|([a-zA-Z0-9]+))","Type":"(recursive|direct)"\\}\n`, 'y')

/** Bytes after which a line has another form than the usual one. */
const MAX_LINE = 1024

/**
 * Streaming parser for the response of `pin/ls`, which has a hundred megabytes for a million pins. It reads lines of
 * the usual form without a JSON parser. After the first line of another form, it uses one for the rest.
 */
export class PinListParser {
  readonly #path: string
  #buffer: Buffer = Buffer.alloc(0)
  #objects: JsonObjects | undefined

  /** @param path - path of the call, for error messages */
  constructor(path: string) {
    this.#path = path
  }

  /** @throws ClusterError `ERR_IPFS` if the response is not a list of pins */
  push(chunk: Uint8Array): IpfsPin[] {
    const pins: IpfsPin[] = []
    const view = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
    this.#buffer = this.#buffer.length === 0 ? view : Buffer.concat([this.#buffer, view])
    if (this.#objects === undefined) this.#readLines(pins)
    if (this.#objects !== undefined) this.#parse(this.#objects, pins)
    return pins
  }

  /**
   * Returns the pins of a last line without a line end.
   *
   * @throws ClusterError `ERR_IPFS` if the response is incomplete
   */
  end(): IpfsPin[] {
    const pins: IpfsPin[] = []
    this.#objects ??= new JsonObjects()
    this.#parse(this.#objects, pins)
    endObjects(this.#path, this.#objects)
    return pins
  }

  #readLines(pins: IpfsPin[]): void {
    const end = this.#buffer.lastIndexOf(LINE_FEED) + 1
    const text = this.#buffer.toString('latin1', 0, end)
    let read = 0
    while (read < end) {
      USUAL_LINE.lastIndex = read
      const pin = pinOfLine(USUAL_LINE.exec(text))
      if (pin === undefined) {
        this.#objects = new JsonObjects()
        break
      }
      pins.push(pin)
      read = USUAL_LINE.lastIndex
    }
    this.#buffer = this.#buffer.subarray(read)
    if (this.#buffer.length > MAX_LINE) this.#objects ??= new JsonObjects()
  }

  #parse(objects: JsonObjects, pins: IpfsPin[]): void {
    const bytes = this.#buffer
    this.#buffer = Buffer.alloc(0)
    for (const object of parseObjects<PinLsObject>(this.#path, objects, bytes)) {
      const pin = parsePin(this.#path, object)
      if (pin !== undefined) pins.push(pin)
    }
  }
}

/** @returns undefined if the line has another form than the usual one, or no CID */
function pinOfLine(found: RegExpExecArray | null): IpfsPin | undefined {
  if (found === null) return undefined
  const cid = found[1] ?? canonicalText(found[2] ?? '')
  return cid === undefined ? undefined : { cid, status: found[3] === 'direct' ? 'direct' : 'recursive' }
}

/** @returns undefined if the text is no CID */
function canonicalText(text: string): string | undefined {
  const cid = tryParseCid(text)
  return cid && cidToText(cid)
}
