// Creates a segment in a directory. Prints the code of the error.
import { codeOf } from '../../../packages/ipfs-node/src/errors.ts'
import { Segment } from '../../../packages/ipfs-node/src/store/segment.ts'

const [directory = ''] = process.argv.slice(2)
const segment = new Segment({ directory, onChange() {}, onUse() {} }, 1)
await segment.create().catch((err: unknown) => console.log(codeOf(err)))
await segment.close()
