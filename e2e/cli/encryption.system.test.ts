import { clusterClient, endpointOf } from '@ipfs-cluster/client'
import { socketTransport } from '@ipfs-cluster/client/socket'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { createData, expectEncryptedData, shell, TOO_DEEP } from './encryption.shared.ts'

needs('linux', 'age', 'bash', 'zstd').describe('client-side encryption', () => {
  it('interoperates with age, in the executable and in the Node bundle', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    createData(peer, 2 << 20, 10)
    await shell(peer, '$CTL key add; age-keygen -o other.txt')
    for (const form of ['bun', 'node']) {
      const env = { IPFS_CLUSTER_CTL_FORM: form }
      const cid = await shell(peer, '$CTL add --encrypt --to $(age-keygen -y other.txt) -r -Q data', env)
      await expectEncryptedData(peer, cid)
      await shell(peer, `$CTL get --key-file other.txt -o ${form} ${cid}; diff -rq --no-dereference data ${form}`, env)
    }

    await shell(
      peer,
      '$CTL get --no-decrypt -o - $($CTL add --encrypt -Q data/$MARKER) | age -d -i key.txt | cmp - data/$MARKER'
    )
    await shell(peer, 'echo hello | age -r $($CTL key show) -o hello.age')
    expect(await shell(peer, '$CTL get -o - $($CTL add -Q hello.age)')).toBe('hello')
    const url = `${peer.rest}/version`
    expect(await shell(peer, `$CTL get -o - $($CTL add --encrypt -Q ${url})`)).toContain('"version"')

    // An error in the middle of the directory costs only its path.
    await expect(shell(peer, `${TOO_DEEP}; $CTL add --encrypt -r -Q data > cid`)).rejects.toThrow('exited with 5')
    const restore = 'rm -r data/deep; $CTL ls $(cat cid) > /dev/null; $CTL pin ls $(cat cid)'
    expect(await shell(peer, restore)).toContain('PIN')
  })

  it.each(['bun', 'node'])('exchanges files with age at each size around a chunk boundary, on %s', async (form) => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    await shell(peer, '$CTL key add')
    const sizes = [0, 1, ...[1, 2].flatMap((chunks) => [-1, 0, 1].map((extra) => chunks * 65_536 + extra))]
    for (const size of sizes) {
      const script = [
        `head -c ${size} /dev/urandom > plain`,
        '$CTL get --no-decrypt -o - $($CTL add --encrypt -Q plain) > ours.age',
        'age -d -i key.txt < ours.age > by-age',
        'cmp plain by-age',
        'age -e -i key.txt < plain > theirs.age',
        // A warning of the runtime would change the output.
        '$CTL get -o - $($CTL add -Q theirs.age) > by-ctl 2>&1',
        'cmp plain by-ctl'
      ]
      await shell(peer, script.join(' && '), { IPFS_CLUSTER_CTL_FORM: form })
    }
  })

  it('is restored by the script of the guide from several pages', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    createData(peer, 5 << 20, 10)
    // A page has at most 2,000 rows.
    await shell(peer, "$CTL key add; touch data/{1..2001}; echo odd > data/$'-caf\\xe9\\t\\\\n\\n'")
    await expectEncryptedData(peer, await shell(peer, '$CTL add --encrypt -r -Q data'))
  })

  it('encrypts for another user, and detects a key that an administrator has replaced', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, {
      ipfsPort: undefined,
      env: { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'admin:secret' }
    })
    const { access } = clusterClient({ auth: { username: 'admin', password: 'secret' } })({
      transport: socketTransport({ endpoint: endpointOf(new URL(peer.rest)) })
    })
    const shellOf = (user: string, password: string) => (script: string) =>
      shell(peer, script, { CLUSTER_CREDENTIALS: `${user}:${password}`, CLUSTER_KEY_FILE: `${user}.txt` })
    const addUser = async (user: string) => {
      await access.addUser(user)
      return shellOf(user, (await access.createToken({ user })).token)
    }
    const admin = shellOf('admin', 'secret')
    const alice = await addUser('alice')
    const bob = await addUser('bob')
    await bob('$CTL key add; $CTL key publish')
    await alice('$CTL key add; echo hello > letter')
    const cid = await alice('$CTL add --encrypt --to bob -Q letter')
    await bob(`$CTL pin add ${cid}`)
    for (const reader of [alice, bob]) expect(await reader(`$CTL get -o - ${cid}`)).toBe('hello')

    await access.setPublicKeys('bob', [await admin('$CTL key add')])
    await expect(admin(`$CTL get -o - ${cid}`)).rejects.toThrow('not encrypted for any key')
    await expect(admin('$CTL key publish')).rejects.toThrow('token of a user')
    await expect(alice('$CTL add --encrypt --to bob letter')).rejects.toThrow('public keys of bob have changed')
    await expect(alice('$CTL add --encrypt --to carol letter')).rejects.toThrow(/error : .*carol/)
  })
})
