// damaged-replicas.long.test.ts has all cells.
import { acceptLoss, survive, testCell } from './damaged-replicas.shared.ts'

testCell({ store: 'embedded', damage: 'a lost leaf' }, 'survives every operation', survive)
testCell({ store: 'embedded', damage: 'a lost block with links' }, 'moves once its loss is accepted', acceptLoss)
