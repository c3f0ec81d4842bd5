import { quotaSuite } from './quotas.shared.ts'

quotaSuite(8 * 2 ** 20)
