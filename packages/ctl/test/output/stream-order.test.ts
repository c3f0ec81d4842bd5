import { execFileSync } from 'node:child_process'
import { expect, it } from '@jest/globals'

it('keeps the order of standard output and standard error, so that a progress line is cleared first', () => {
  const script = `
    const { openIo } = await import('${new URL('../../src/io.ts', import.meta.url).href}')
    const { stdout, stderr } = openIo()
    stderr.write('1')
    stdout.write('2')
    stderr.write('3')
    stdout.writeBytes(Buffer.from('4'))`
  const args = [
    '-c',
    '"$0" --no-warnings -C @ipfs-cluster/source --input-type=module -e "$1" 2>&1',
    process.execPath,
    script
  ]
  expect(execFileSync('sh', args, { encoding: 'utf8' })).toBe('1234')
})
