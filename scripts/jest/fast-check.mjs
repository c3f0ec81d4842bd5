// Replaces `fast-check` in tests, to give it the seed of the run. A setup file would load it for every test file.
import process from 'node:process'
import * as fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env.IPFS_CLUSTER_RUN_SEED) })

export * from 'fast-check'
