import { testGuides } from './guides.shared.ts'

testGuides('ipv6')
