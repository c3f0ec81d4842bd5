// Writes a snapshot of 1 MB in one piece to a directory. Prints the code of the error.
import { Readable } from 'node:stream'
import { nullLogger } from '@ipfs-cluster/runtime'
import { SnapshotFiles } from '../../src/storage/snapshot-files.ts'

const [directory = ''] = process.argv.slice(2)
const position = { last: { index: 9, term: 9 }, configuration: { voters: [], learners: [] }, configurationIndex: 1 }
await new SnapshotFiles(directory, nullLogger.forComponent('raft'), async () => {})
  .write(position, Readable.from([Buffer.alloc(1_000_000)]))
  .catch((err: unknown) => console.log((err as { code: string }).code))
