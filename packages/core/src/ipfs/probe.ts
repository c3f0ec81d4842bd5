/**
 * Checks that a node can change pins. `id` and `repo/stat` respond even while Kubo's pinner is stuck.
 *
 * The routine check changes nothing, and never requests the pinner's write lock: Kubo would queue that request behind a long
 * listing, and then block all later listings. Only a suspect node gets a real pin, whose result is conclusive.
 */
import { hash, randomBytes } from 'node:crypto'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import type { BlockWriter } from './block-writer.ts'
import type { CallPath } from './rpc/calls.ts'
import type { CheckPinningOptions } from './interface.ts'
import { KuboError } from './kubo-error.ts'
import { isMissingBlock } from './read-failure.ts'
import type { KuboRpc } from './rpc/kubo-rpc.ts'
import type { Pinner } from './pinner.ts'

const PROBE_TEXT = 'ipfs-cluster probe '

/**
 * Returns a CID that contains its block, so that its pin needs neither the network nor the blockstore.
 *
 * @param secret - keeps clients from pinning the same CID
 */
export function probeCidOf(secret: Uint8Array = randomBytes(16)): CID {
  const text = PROBE_TEXT + hash('sha256', Buffer.concat([Buffer.from(PROBE_TEXT), secret])).slice(0, 24)
  return CID.createV1(raw.code, identity.digest(Buffer.from(text)))
}

export function isProbeCid({ multihash }: CID): boolean {
  return multihash.code === identity.code && Buffer.from(multihash.digest).toString('latin1').startsWith(PROBE_TEXT)
}

/** A CID whose digest is all zeros, so that no block matches it. */
const MISSING_CID = 'bafybeiaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa'

export interface ProbeComponents {
  rpc: KuboRpc
  pinner: Pick<Pinner, 'add'>
  writer: Pick<BlockWriter, 'put'>
}

/** Implements `IpfsConnector.checkPinning` for a node that can list pins, and is not the proxy of another cluster. */
export class PinningProbe {
  readonly #components: ProbeComponents
  readonly #canUnpin: boolean
  /** True from the start of a real pin until its removal. */
  #mayHavePin = false

  constructor(components: ProbeComponents, { unpinDisable }: { unpinDisable: boolean }) {
    this.#components = components
    this.#canUnpin = !unpinDisable
  }

  async check({ cid, isSuspect, routineTimeout, signal }: CheckPinningOptions): Promise<void> {
    if (!isSuspect && !this.#mayHavePin && (await this.#passesRoutineCheck(routineTimeout, { signal }))) return
    this.#mayHavePin = true
    await this.#components.pinner.add(cid.toString(), 0, { signal })
    if (this.#canUnpin) await this.#dropPin(cid.toString(), { signal })
    this.#mayHavePin = false
  }

  async #passesRoutineCheck(timeout: number, options: AbortOptions): Promise<boolean> {
    const check = async (signal: AbortSignal): Promise<boolean> => {
      // An import waits for a garbage collection, as a pin does.
      await this.#components.writer.put([], { signal })
      if (!(await this.#failsToResolve(`pin/add?arg=${MISSING_CID}&offline=true`, { signal }))) {
        // A node that only imitates Kubo may have accepted the pin.
        if (this.#canUnpin) await this.#dropPin(MISSING_CID, { signal })
        return false
      }
      return !this.#canUnpin || this.#failsToResolve(`pin/rm?arg=/ipfs/${MISSING_CID}/probe&offline=true`, { signal })
    }
    return withDeadline(timeout, options.signal, check).catch(() => false)
  }

  /** True if a command reports the missing block, which shows that the node runs the command. */
  #failsToResolve(path: CallPath, options: AbortOptions): Promise<boolean> {
    return this.#components.rpc.bytes(path, options).then(() => false, isMissingBlock)
  }

  async #dropPin(cid: string, options: AbortOptions): Promise<void> {
    try {
      await this.#components.rpc.bytes(`pin/rm?arg=${cid}`, options)
    } catch (err) {
      // Another peer of the same node may have removed the pin.
      if (!(err instanceof KuboError) || !err.isNotPinned) throw err
    }
  }
}
