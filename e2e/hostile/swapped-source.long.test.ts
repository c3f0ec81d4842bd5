/** Root takes snapshots of a directory whose owner swaps its directories with links to a secret. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { shell } from '../cli/encryption.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'

const RUNS = 100
const USER = 4242

/** The secret has the same names as the home directory, so that a swapped path always leads to an entry. */
const SETUP = `
  fill() { for d in $1/{a,b,c}/{a,b,c}; do
    mkdir -p $d; echo $2 > $d/small; seq -f $2%g 50000 > $d/large; ln -s $2 $d/link; touch $d/$2
  done; }
  fill secret SECRET; fill home public; head -c 2M /dev/urandom > home/movie
  chmod 700 secret; chown -R ${USER}:${USER} home; $CTL key add > /dev/null`

/** Replaces a random directory or file with a link to its twin, and puts it back after a random time. */
const ATTACK = `
  const fs = require('node:fs'), [home, secret] = process.argv.slice(1)
  const pick = (list) => list[Math.floor(Math.random() * list.length)]
  const pause = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pick([0, 0, 0.1, 1, 20]))
  for (;;) {
    const path = ['/' + pick('abc'), '/' + pick('abc'), pick(['/small', '/large'])].slice(0, pick([1, 2, 3])).join('')
    fs.renameSync(home + path, home + '/aside')
    fs.symlinkSync(secret + path, home + path)
    pause()
    fs.unlinkSync(home + path)
    fs.renameSync(home + '/aside', home + path)
    pause()
  }`

needs('root', 'bash').describe('a snapshot as root', () => {
  const cluster = new TestCluster()
  let peer: Peer

  beforeAll(async () => {
    peer = await cluster.add(undefined, { ipfsPort: undefined })
    await shell(peer, SETUP)
    chmodSync(peer.directory, 0o755)
  })
  afterAll(() => cluster[Symbol.asyncDispose]())

  it(`stores no byte from outside its source in ${RUNS} runs`, async () => {
    const cwd = join(peer.directory, 'home')
    // The user starts in the home directory, because its parents may be private.
    const script = `process.setuid(${USER}); ${ATTACK}`
    const attacker = spawn(process.execPath, ['-e', script, '.', join(peer.directory, 'secret')], { cwd })
    let noticed = 0
    try {
      for (let run = 0; run < RUNS; run++) {
        const flags = ['--alias plain', '--encrypt --alias encrypted', '--no-cache --alias plain', '--encrypt'][run % 4]
        const output = await shell(
          peer,
          `rm -rf out; cid=$($CTL add --archive -Q ${flags} home 2> warnings); $CTL get -o out $cid
          cmp home/movie out/movie; cat warnings
          grep -rl SECRET out || :; find out -name SECRET -o -lname SECRET`
        )
        expect(output).not.toMatch(/SECRET|^out\//m)
        if (output.includes('vanished')) noticed++
      }
      expect(attacker.exitCode).toBeNull()
      expect(noticed).toBeGreaterThan(0)
    } finally {
      attacker.kill()
      if (attacker.exitCode === null) await once(attacker, 'exit')
    }
  }, 1_800_000)

  it('refuses a source behind a link of the user', async () => {
    await shell(peer, `ln -s ../secret home/docs; chown -h ${USER} home/docs`)
    for (const path of ['home/docs/', 'home/docs/a'])
      await expect(shell(peer, `$CTL add --archive ${path}`)).rejects.toThrow('refusing to read as root')
  })
})
