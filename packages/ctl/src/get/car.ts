/** Saves any DAG as a CAR. Import this module dynamically. */
import { existsSync } from 'node:fs'
import { cidToText, ClusterError, escapeControls } from '@ipfs-cluster/api'
import { ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import { ApiError, TransportError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { parseCar } from '@ipfs-cluster/dag'
import { inBatches, messageOf } from '@ipfs-cluster/runtime'
import { openSnapshot } from '@ipfs-cluster/snapshots/run'
import { Download } from '@ipfs-cluster/snapshots/tree'
import { EXIT } from '../exit-status.ts'
import type { Globals } from '../globals.ts'
import { verifiedCar } from '../import/verified-car.ts'
import { TransferLine } from '../transfer-line.ts'
import type { Location } from './locate.ts'
import { checkedRoot, writeStream } from './save.ts'
import type { SaveOptions } from './save.ts'
import { sessionOf } from './session.ts'

/** Bytes of small blocks that are written together. */
const WRITE_SIZE = 256 << 10

/**
 * Writes the blocks below a path, after checking each hash and following each link. A file appears only once it is
 * complete.
 *
 * @throws ExitError if the file exists, or the peer sends another or an incomplete DAG
 */
export async function saveCar(
  client: ClusterClient,
  io: CommandContext<Globals>,
  location: Location,
  { output, force, hosts, signal, ...options }: SaveOptions
): Promise<void> {
  const name = `${options.name}.car`
  const target = await checkedRoot(output, name, 'file')
  if (target.isStream !== true && !force && existsSync(target.path))
    throw new ExitError(`error : ${escapeControls(target.path)} exists. To replace it, add --force`)
  const line = new LiveLine(io.stderr)
  const session = { ...sessionOf(io, hosts, line), ...location, isRaw: true, signal }
  const root = location.cid ?? (await openSnapshot(client, session)).root
  const { cid } = await new Download(client, root, signal).resolve(location.path)
  async function* content(): AsyncGenerator<Uint8Array, void, void> {
    try {
      const response = client.contentBlocks(cidToText(root), { scope: 'dag', below: location.path }, { signal })
      const car = verifiedCar({ ...(await parseCar(response)), roots: [] }, cid, 'recursive')
      for await (const parts of inBatches(car, WRITE_SIZE, ({ length }) => length)) yield Buffer.concat(parts)
    } catch (cause) {
      if (cause instanceof ApiError || cause instanceof TransportError || signal.aborted) throw cause
      const problem = cause instanceof ClusterError ? `the response is invalid: ${cause.message}` : messageOf(cause)
      throw new ExitError(`error : ${escapeControls(problem)}`, EXIT.refused, { cause })
    }
  }
  const transfer = new TransferLine(line)
  await writeStream(io, target.path, content(), (bytes) => transfer.show({ name, bytes })).finally(() => line.clear())
}
