import { expect } from '@jest/globals'
import { join, resolve } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { root } from '../../scripts/lib/project.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { networkEnv, runProgram } from '../harness/process.ts'

/** The directory of an existing release to test. By default, the test creates one. */
const GIVEN = process.env['IPFS_CLUSTER_RELEASE']

/** The peer starts its IPFS node with the same executable, so the kernel must start the emulator. */
const BINFMT_RULE = String.raw`:arm64:M:18:\xb7\x00::$(command -v qemu-aarch64):`

/** A user namespace gets its own table of binary formats, from Linux 6.7 on. */
const SCRIPT = `
set -eu
ip link set lo up
mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc
printf %s "${BINFMT_RULE}" > /proc/sys/fs/binfmt_misc/register
for archive in "$1"/ipfs-cluster-*_linux-arm64.tar.gz; do tar -xzf "$archive" --no-same-owner; done
PATH=$PWD/ipfs-cluster-service:$PWD/ipfs-cluster-ctl:$PWD/ipfs-cluster-follow:$PATH
ipfs-cluster-follow --version
ipfs-cluster-service init --embedded-ipfs
ipfs-cluster-service daemon >&2 &
until ipfs-cluster-ctl health ready; do kill -0 $!; sleep 1; done >&2
head -c 3000000 /dev/urandom > file
cid=$(ipfs-cluster-ctl add --quieter --wait file)
ipfs-cluster-ctl get --output copy "$cid"
cmp file copy
kill $!
wait $!
`

needs('qemu-arm64', 'tar').it(
  'the archives for arm64 add a file and read it back',
  async () => {
    if (GIVEN === undefined) {
      const args = ['--conditions=@ipfs-cluster/source', 'scripts/release.ts', '--dry-run', '--platform=linux-arm64']
      const { code, stderr } = await runProgram(process.execPath, args, { cwd: root, env: networkEnv() })
      expect({ code, ...(code !== 0 && { stderr }) }).toEqual({ code: 0 })
    }
    using home = temporaryDirectory()
    const release = resolve(root, GIVEN ?? join('dist', 'release'))
    const isolated = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc']
    const env = { HOME: home.path, PATH: '/usr/sbin:/usr/bin:/sbin:/bin', QEMU_LD_PREFIX: '/usr/aarch64-linux-gnu' }
    const outcome = await runProgram('unshare', [...isolated, 'sh', '-c', SCRIPT, 'sh', release], {
      cwd: home.path,
      env
    })
    expect(outcome.code === 0 ? '' : outcome.stderr).toBe('')
    expect(outcome.stdout).toContain('ipfs-cluster-follow version')
  },
  1_200_000
)
