/** Rules about the sources that the linter cannot express. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { root } from '../lib/project.ts'

const SOURCES = globSync('{*,lib/*}/src/**/*.ts', { cwd: join(root, 'packages') })
  .sort()
  .map((file) => ({ file, text: readFileSync(join(root, 'packages', file), 'utf8') }))

/** The ways to turn a file or standard input into text, other than `readUserText`. */
const DECODES =
  /\b(?:readFile(?:Sync)?|createReadStream)\((?![^\n]*['`]\/(?:proc|sys)\/)[^\n]*'(?:utf-?8|latin1)'|readFile(?:Sync)?\([^\n]*\)\.toString\(\)|\.readLines\(\)|stdin\.setEncoding|\btext\([\w.]*stdin\)|'node:readline/

/** The sources that read only files that a program wrote. Add a source only if no user writes its files. */
const OWN_FILES = [
  'config/src/facts.ts',
  'config/src/format.ts',
  'config/src/legacy/revoked-peers.ts',
  'core/src/consensus/crdt/datastore-recovery.ts',
  'core/src/ipfs/disk/file-system-flusher.ts',
  'core/src/ipfs/disk/find-repository.ts',
  'core/src/peer/records-setup.ts',
  'daemon/src/datastore/cluster-record.ts',
  'daemon/src/datastore/former-engine.ts',
  'daemon/src/datastore/store-guard.ts',
  'daemon/src/ipfs-node.ts',
  'daemon/src/port-holder.ts',
  'follow/src/former/pins.ts',
  'follow/src/former/replacement.ts',
  'follow/src/ipfs/node-origin.ts',
  'follow/src/pinset/status.ts',
  'ipfs-node/src/bucket/prefix-lease.ts',
  'ipfs-node/src/legacy/unstamped-repo.ts',
  'ipfs-node/src/repo/format.ts',
  'ipfs-node/src/repo/repo.ts',
  'ipfs-node/src/repo/restore-marker.ts',
  'ipfs-node/src/store/files.ts',
  'lib/datastore/src/high-water-mark.ts',
  'lib/datastore/src/verification.ts',
  'lib/datastore/src/volume.ts',
  'lib/go-datastores/src/pebble/directory.ts',
  'lib/leveldb-verify/src/check.ts',
  'lib/raft/src/storage/snapshot-files.ts',
  'simulator/src/storage/file-system.ts',
  'snapshots/src/run/record-store.ts'
]

it('reads the text files of users only with readUserText', () => {
  const decoding = SOURCES.filter(({ text }) => DECODES.test(text)).map(({ file }) => file)
  expect(decoding).toContain(OWN_FILES[0])
  expect(decoding.filter((file) => !OWN_FILES.includes(file))).toEqual([])
})

/** A command in a message, up to its closing quote. */
const COMMAND =
  /(?:ipfs-cluster-(?:ctl|service|follow)|\$\{(?:SERVICE|PROGRAM|commandLine|state|peer)\} (?:-|state|export|import)|(?:["`]|: |&& )(?:mv|rm|cp|ln|mkdir|chmod|chown|echo|ipfs) |"--[a-z-]+ )[^"`\n]*/g

/** An interpolated value whose name suggests a path. */
const PATH = /\$\{(?!shellWord\()[^}]*(?:path|file|directory|folder|location|repo|dump|target)\}/i

it('quotes each path in a suggested command with shellWord', () => {
  const commands = SOURCES.flatMap(({ file, text }) =>
    (text.replace(/[`']\s*\+\s*[`']/g, '').match(COMMAND) ?? []).map((command) => `${file}: ${command}`)
  )
  expect(commands.filter((command) => command.includes('shellWord(')).length).toBeGreaterThan(10)
  expect(commands.filter((command) => PATH.test(command))).toEqual([])
})
