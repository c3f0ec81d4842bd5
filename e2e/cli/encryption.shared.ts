import { expect } from '@jest/globals'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readExamples } from '../docs/examples.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'

/** Appears in the name and the content of every file. */
const MARKER = 'confidential-7f3a91'

/** Creates `deep` in the directory `$D`, or else in `data`. Its paths are too long to read, even for root. */
export const TOO_DEEP = '(cd ${D:-data}; mkdir -p deep/$(printf "%0200d/" $(seq 25)))'

/** Creates the directory `data` in the home directory of the peer, with one large file and many small ones. */
export function createData(peer: Peer, largeBytes: number, smallFiles: number): void {
  const data = join(peer.directory, 'data')
  mkdirSync(join(data, `${MARKER}-empty`), { recursive: true })
  writeFileSync(join(data, MARKER), Buffer.alloc(largeBytes, MARKER))
  symlinkSync(MARKER, join(data, `${MARKER}-link`))
  for (let i = 0; i < smallFiles; i++) writeFileSync(join(data, `${MARKER}-${i}-${'é'.repeat(60)}`), MARKER.repeat(i))
}

/**
 * Runs a script that must succeed in the home directory of the peer. `$CTL` is the command that contacts the peer.
 *
 * @returns standard output
 */
export async function shell(peer: Peer, script: string, env: Record<string, string> = {}): Promise<string> {
  const CTL = `ipfs-cluster-ctl --force-http --host /ip4/127.0.0.1/tcp/${peer.restPort}`
  const { code, stdout, stderr } = await runProgram('bash', ['-euo', 'pipefail', '-c', `PATH=$BINS:$PATH\n${script}`], {
    cwd: peer.directory,
    env: { HOME: peer.directory, BINS: peer.bins, CLUSTER_KEY_FILE: 'key.txt', CTL, MARKER, ...env }
  })
  if (code !== 0) throw new Error(`the script exited with ${code}:\n${stdout}${stderr}`)
  return stdout.trim()
}

/** Verifies that the script in the guide restores `data` from a CID with `age`, and that no file of the peer contains the marker. */
export async function expectEncryptedData(peer: Peer, CID: string): Promise<void> {
  const { code = '' } =
    readExamples('docs/how-to/snapshots.md').find(({ section }) => section.includes('age program')) ?? {}
  const restore = `
    $CTL get --no-decrypt -o encrypted $CID
    KEY=key.txt
    ${code.slice(code.indexOf('unpack()'), code.indexOf('cat by-hand'))}
    diff -rq --no-dereference data by-hand
    rm -r encrypted by-hand`
  expect(await shell(peer, restore, { CID })).toBe('')
  const search = (text: string) => runProgram('grep', ['-rlF', text, join(peer.directory, 'peer')])
  // Shows that the search covers the blocks.
  expect((await search('age-encryption.org/v1')).stdout).not.toBe('')
  expect((await search(MARKER)).stdout).toBe('')
}
