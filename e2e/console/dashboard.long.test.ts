import { testOperatorTasks } from './dashboard.shared.ts'

testOperatorTasks('mouse')
