import { quotaSuite } from './quotas.shared.ts'

quotaSuite(2 ** 30)
