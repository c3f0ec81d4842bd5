// Writes values until the datastore fails, then waits until it works again. Prints the acknowledged writes.
import { levelDatastore } from '@ipfs-cluster/datastore'

const [location = ''] = process.argv.slice(2)
const store = levelDatastore({ location, reopenDelay: 50, writeBufferSize: 64 * 1024 * 1024 })
await store.open()
const value = new Uint8Array(50_000).fill(7)
let refused = 0
for (let n = 0; n < 60; n++) {
  try {
    await store.put(`/k/${n}`, value, { sync: true })
    console.log(`${refused === 0 ? 'acknowledged' : 'recovered'} ${n}`)
  } catch (err) {
    refused++
    console.log(`refused ${n} ${(err as { code: string }).code}`)
    await new Promise((resolve) => setTimeout(resolve, 60))
  }
}
// The datastore is not closed: acknowledged writes must survive.
process.kill(process.pid, 'SIGKILL')
