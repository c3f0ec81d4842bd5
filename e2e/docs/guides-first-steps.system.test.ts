import { testGuides } from './guides.shared.ts'

testGuides('first-steps')
