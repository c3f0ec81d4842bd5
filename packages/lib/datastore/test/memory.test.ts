import { memoryDatastore } from '@ipfs-cluster/datastore'
import { datastoreSuite } from '../test-suites/datastore.ts'

datastoreSuite('memoryDatastore', { create: memoryDatastore })
