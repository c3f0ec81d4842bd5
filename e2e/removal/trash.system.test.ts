import { trashSuite } from './trash.shared.ts'

trashSuite(40)
