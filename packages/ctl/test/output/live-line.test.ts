import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { afterAll, describe, expect, it, jest } from '@jest/globals'
import { LiveLine } from '@ipfs-cluster/cli-kit'
import { TransferLine } from '../../src/transfer-line.ts'
import { run } from '../run.ts'
import { surveyOf } from '../../../snapshots/src/files/survey.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const CLEAR = '\r\u001b[K'
const directory = mkdtempSync(join(tmpdir(), 'ctl-line-'))
const file = join(directory, 'a.bin')
writeFileSync(file, new Uint8Array(1_000_000))
afterAll(() => rmSync(directory, { recursive: true }))

function sink(isTTY: boolean): { isTTY: boolean; text: string; write(text: string): void } {
  return {
    isTTY,
    text: '',
    write(text) {
      this.text += text
    }
  }
}

describe('LiveLine', () => {
  it('limits the rate of updates, and is cleared', () => {
    const terminal = sink(true)
    const line = new LiveLine(terminal)
    line.show(() => 'one')
    line.show(() => 'two')
    line.clear()
    line.clear()
    expect(terminal.text).toBe(`${CLEAR}one${CLEAR}`)
  })

  it('clears each of several lines', () => {
    const terminal = sink(true)
    const line = new LiveLine(terminal)
    line.show(() => ['one', 'two\nthree'])
    line.clear()
    expect(terminal.text).toBe(`${CLEAR}one\ntwo\\nthree${CLEAR}\u001b[A\u001b[K`)
  })

  it('writes nothing to a pipe', () => {
    const pipe = sink(false)
    const line = new LiveLine(pipe)
    line.show(() => 'one')
    line.clear()
    expect(pipe.text).toBe('')
  })
})

describe('TransferLine', () => {
  it('shows the sent part if the total size is known', () => {
    const terminal = sink(true)
    new TransferLine(new LiveLine(terminal)).show({ name: 'a.bin', bytes: 1_000_000, total: 2_000_000 })
    expect(terminal.text).toMatch(/^\r\S+\[={10} {10}\] 50% 1\.0 MB of 2\.0 MB \d\S* \w+\/s a\.bin$/)
  })

  it('shows the sent size if the total size is unknown', () => {
    const terminal = sink(true)
    new TransferLine(new LiveLine(terminal)).show({ name: 'a.bin', bytes: 14_000 })
    expect(terminal.text).toMatch(/K14 kB \d\S* \w+\/s a\.bin$/)
  })

  it('shows sent and skipped bytes', () => {
    const terminal = sink(true)
    new TransferLine(new LiveLine(terminal)).show({ name: 'a', bytes: 100_000, total: 2_000_000, skipped: 900_000 })
    expect(terminal.text).toContain('50% 1.0 MB of 2.0 MB (100 kB sent, 900 kB skipped)')
  })

  it('has a total size only for local files', () => {
    expect(surveyOf([file, directory], { hidden: false })).toMatchObject({ bytes: 2_000_000, isComplete: true })
    for (const other of ['https://example.org/x', join(directory, 'none')])
      expect(surveyOf([file, other], { hidden: false }).isComplete).toBe(false)
  })
})

describe('on a terminal', () => {
  it.each([[[]], [['-Q']]])('add %j prints the same output as elsewhere', async (flags) => {
    await using peer = await cannedPeer(() => ({ stream: [{ name: 'a.bin', cid: CID }] }))
    const words = ['--host', peer.host, 'add', ...flags, file]
    // The clock stands still, so the command takes less than a second on any machine.
    using _clock = jest.spyOn(performance, 'now').mockReturnValue(0)
    expect(await run(words, {}, { isTTY: true })).toEqual(await run(words))
  })

  it('status prints a CID without a style', async () => {
    await using peer = await cannedPeer(() => ({ document: { cid: CID, peer_map: { a: { status: 'pinned' } } } }))
    const { stdout } = await run(['--host', peer.host, 'status', CID], {}, { isTTY: true })
    expect(stdout.split('\n')[0]).toBe(`${CID}:`)
  })

  it.each([
    ['text', true],
    ['json', false]
  ])('--wait with --enc %s shows the progress after a second: %s', async (enc, isShown) => {
    const statuses = ['pinning', 'pinned']
    using _clock = jest.spyOn(performance, 'now').mockImplementation(() => (2 - statuses.length) * 1000)
    await using peer = await cannedPeer((request) => {
      if (!request.startsWith('GET /pins/')) return { document: { cid: CID, replication_factor_min: 1 } }
      return { document: { cid: CID, peer_map: { a: { status: statuses.shift() }, b: { status: 'remote' } } } }
    })
    const { stderr } = await run(
      ['--enc', enc, '--host', peer.host, 'pin', 'add', '--wait', '--ns', CID],
      {},
      { isTTY: true }
    )
    expect([stderr.includes('waiting: pinned on 0 of 1 peers'), stderr.endsWith(CLEAR)]).toEqual([isShown, isShown])
  })
})
