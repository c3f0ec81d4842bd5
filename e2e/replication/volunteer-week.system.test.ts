import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { volunteerWeek } from './volunteer-week.shared.ts'

needs('namespaces').describe('a volunteer', () => volunteerWeek(OUR_BINS))
