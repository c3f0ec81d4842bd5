import { testGuides } from './guides.shared.ts'

testGuides('placement')
