import { jest } from '@jest/globals'
import { trashSuite } from './trash.shared.ts'

jest.setTimeout(1_200_000)
trashSuite(1000)
