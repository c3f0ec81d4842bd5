import { testCrashes } from './crdt-crash.shared.ts'

testCrashes({ unbatched: 10, batched: 4 })
