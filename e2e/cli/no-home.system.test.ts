import { expect, it } from '@jest/globals'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'

needs('root').describe('a user without a home directory', () => {
  it.each(['ipfs-cluster-service init', 'ipfs-cluster-follow', 'ipfs-cluster-follow friends info'])(
    'gets advice from %s',
    async (line) => {
      const [program = '', ...args] = line.split(' ')
      const { code, stderr } = await runProgram(join(OUR_BINS, program), args, { env: {}, uid: 54321 })
      expect(stderr).toContain('Set HOME, or pass --config')
      expect(stderr).not.toMatch(/^\s+at /m)
      expect(code).toBe(1)
    }
  )
})
