// Locks a directory, prints a line, and holds the lock until it is killed.
import process from 'node:process'
import { lockDirectory, peerDirectory } from '@ipfs-cluster/config'

await lockDirectory(peerDirectory(process.argv[2] ?? ''), 'test')
console.log('locked')
setInterval(() => {}, 1000)
