import { testGuides } from './guides.shared.ts'

testGuides('raft')
