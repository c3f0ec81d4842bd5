// Creates a segment in a folder. Prints the code of the error.
import { codeOf } from '../../../packages/ipfs-node/src/errors.ts'
import { Segment } from '../../../packages/ipfs-node/src/store/segment.ts'

const [folder = ''] = process.argv.slice(2)
const segment = new Segment(folder, 1)
await segment.create().catch((err: unknown) => console.log(codeOf(err)))
await segment.close()
