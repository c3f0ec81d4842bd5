import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { expect, it } from '@jest/globals'
import { limitedLogger } from '../../src/logging/limited-logger.ts'

it('limits lines per minute, and logs how many were omitted', () => {
  const { logger, lines } = memoryLogger()
  let time = 0
  const log = limitedLogger(logger.forComponent('x'), 2, () => time)
  for (const line of ['a', 'b', 'c', 'd']) log.warn(line)
  log.info('of my own')
  expect(lines).toEqual(['a', 'b', 'of my own'])
  time = 60_000
  log.error('e')
  expect(lines.slice(3)).toEqual(['2 similar lines were suppressed', 'e'])
})

it('removes control characters', () => {
  const { logger, lines } = memoryLogger()
  limitedLogger(logger.forComponent('x'), 2, () => 0).warn(`a\n\u001b[31mERROR: b${'c'.repeat(5000)}`)
  expect(lines[0]).toMatch(/^a \[31mERROR: bc+$/)
  expect(lines[0]).toHaveLength(1000)
})
