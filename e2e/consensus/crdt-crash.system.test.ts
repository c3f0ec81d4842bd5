import { testCrashes } from './crdt-crash.shared.ts'

// crdt-crash.long.test.ts runs more rounds.
testCrashes({ unbatched: 3, batched: 4 })
