// Runs the compaction model for the seeds from the first argument to the second. It is faster outside Jest.
import { messageOf } from '@ipfs-cluster/runtime'
import { Model } from '@ipfs-cluster/testing/merkle-crdt/history/model'

const [first = 1, last = first] = process.argv.slice(2).map(Number)
let failures = 0
for (let seed = first; seed <= last; seed++) {
  await new Model(seed).run().catch((err: unknown) => {
    failures++
    console.log(`seed ${seed}: ${messageOf(err)}`)
  })
}
console.log(`${failures} of ${last - first + 1} histories failed`)
