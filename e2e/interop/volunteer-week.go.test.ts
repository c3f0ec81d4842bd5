import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { volunteerWeek } from '../replication/volunteer-week.shared.ts'

needs('go-release', 'kubo').describe('a volunteer of a Go organizer', () => volunteerWeek(pathOf('go-release')))
