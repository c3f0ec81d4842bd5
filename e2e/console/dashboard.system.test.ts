import { testOperatorTasks } from './dashboard.shared.ts'

testOperatorTasks('keyboard')
