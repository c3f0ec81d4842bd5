import { sweepRestores } from './failed-restores.shared.ts'

sweepRestores([
  ['a new directory', 'an outage', 'alias'],
  ['a partly filled directory', 'one 502', 'alias'],
  ['an empty directory', 'half a response', 'CID']
])
