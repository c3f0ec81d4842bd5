/** Snapshots of users: quotas, encryption by default, and shared aliases. */
import { randomBytes } from 'node:crypto'
import type { UserSettings } from '@ipfs-cluster/api'
import { cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { shell } from '../cli/encryption.shared.ts'
import { MIB, uploadBlocks } from '../content/incremental.shared.ts'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { Link } from '../harness/link.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

needs('bash', 'tar').describe('the snapshots of a user', () => {
  const cluster = new TestCluster()
  let peer: Peer
  let link: Link

  async function addUser(user: string, settings: UserSettings = {}) {
    const { access } = clientOf(peer)
    await access.addUser(user, { encrypt: true, ...settings })
    const { token } = await access.createToken({ user })
    const env = { CLUSTER_TOKEN: token, CLUSTER_KEY_FILE: `${user}.txt`, CTL: `ipfs-cluster-ctl --host ${link.host}` }
    const run = (script: string): Promise<string> =>
      shell(peer, script, { ...env, XDG_CONFIG_HOME: `${peer.directory}/${user}` })
    await run('$CTL key add; $CTL key publish')
    const client = clientOf(peer, token)
    return { run, client, usage: async () => (await client.access.whoami()).user!.usage }
  }

  beforeAll(async () => {
    peer = await cluster.add(undefined, { ipfsPort: undefined })
    link = await Link.open(peer.restPort)
  })

  afterAll(async () => {
    link[Symbol.dispose]()
    await cluster[Symbol.asyncDispose]()
  })

  it('cost only their changes, also after the oldest ones are pruned', async () => {
    const size = 4 * MIB
    const { run, usage, client } = await addUser('ann', { maxBytes: 1.5 * size })
    const add = '$CTL add --archive --alias home --keep 30 --wait -Q home'
    // These files are too large to share a piece with the notes.
    await run(
      `mkdir home; for i in $(seq 30); do head -c ${Math.floor(size / 30)} /dev/urandom > home/$i; done; mkdir home/d; cp home/1 home/d; ${add}`
    )
    for (let night = 2; night <= 32; night++)
      expect((await link.count(() => run(`echo ${night} > home/notes; ${add}`))).up).toBeLessThan(0.02 * size)
    const { cid } = await client.aliases.get('home')
    expect(await run(add)).toBe(String(cid))
    await until(async () => (await client.aliases.get('home')).versions.length === 30)
    const { bytes, removedBytes } = await usage()
    expect(bytes).toBeGreaterThan(size)
    expect(bytes).toBeLessThan(1.2 * size)
    expect(removedBytes).toBeLessThan(0.1 * size)
    await discardUnpinned([peer])
    expect(await run('$CTL get -o - @home@3/notes; $CTL get -o home2 @home; diff -r home home2')).toBe('3')
    await client.aliases.remove('home')
    expect((await usage()).bytes).toBe(0)
  })

  it('cannot get content past the quota or the scope by omitting its blocks', async () => {
    const { client, usage } = await addUser('mallory', { maxBytes: 1000, encrypt: false })
    const leaf = rawBlock(randomBytes(2000))
    await uploadBlocks(clientOf(peer), [leaf])
    await expect(uploadBlocks(client, [cborBlock([leaf.cid])])).rejects.toThrow('quota exceeded')
    expect(await usage()).toMatchObject({ bytes: 0, pins: 0 })
    const deployer = clientOf(peer, (await client.access.createToken({ scope: 'deploy' })).token)
    for (const request of [() => deployer.missingBlocks([leaf.cid], {}), () => uploadBlocks(deployer, [leaf])])
      await expect(request()).rejects.toMatchObject({ status: 403 })
  })

  it('upload only their changes with a deploy token', async () => {
    const { run, client } = await addUser('job', { encrypt: false })
    const add = `CLUSTER_TOKEN=${(await client.access.createToken({ scope: 'deploy' })).token} $CTL add -r -Q --wait --alias site site`
    await run(`mkdir site; head -c ${4 * MIB} /dev/urandom > site/large; ${add}`)
    expect((await link.count(() => run(`echo new > site/small; ${add}`))).up).toBeLessThan(0.1 * MIB)
    await discardUnpinned([peer])
    await run('$CTL get -o site2 @site; diff -r site site2')
  })

  it('do not replace the unseen version of another writer', async () => {
    const dave = await addUser('dave')
    const erin = await addUser('erin')
    const key = await dave.run('$CTL key add --key-file team.key > /dev/null; cat team.key')
    await erin.run(`cat > team.key <<'END'\n${key}\nEND`)
    const add = 'echo $RANDOM > team/file; $CTL add -r -Q --wait --key-file team.key --alias dave:team team'
    const get = '$CTL get --key-file team.key'
    await dave.run(`mkdir team; ${add}; $CTL alias share dave:team erin --write; ${add}`)
    await expect(erin.run(add)).rejects.toThrow(/get .*--force/s)
    // A copy elsewhere does not update the directory that is added.
    await expect(erin.run(`${get} -o team2 @dave:team; ${add}`)).rejects.toThrow(/get .*--force/s)
    await erin.run(`${get} --force -o team @dave:team; ${add}; ${add}`)
    await expect(dave.run(add)).rejects.toThrow('erin')
    await dave.run(`${add} --force; ${add}`)
    expect((await dave.client.aliases.get('team')).versions.map(({ author }) => author).join()).toBe(
      'dave,dave,erin,erin,dave'
    )
  })

  it('are shared only as far as the owner allows', async () => {
    const bob = await addUser('bob')
    const carol = await addUser('carol')
    const add = (alias: string): string => `echo $RANDOM > docs/file; $CTL add -r -Q --wait --alias ${alias} docs`
    await bob.run(`mkdir docs; ${add('docs')}`)
    await expect(carol.run('$CTL ls @bob:docs')).rejects.toThrow('only its own aliases')
    await bob.run(`$CTL alias share docs carol; ${add('docs')}`)
    expect(
      await carol.run('$CTL alias ls; $CTL get --allow-unauthenticated -o - @bob:docs/file | cmp - docs/file')
    ).toMatch(/bob:docs .*readers: carol/)
    await expect(carol.run(add('bob:docs'))).rejects.toThrow('only for reading')

    await bob.run('$CTL alias share docs carol --write')
    await expect(carol.run(add('bob:docs --force'))).rejects.toThrow('share one key file')
    const key = await bob.run('$CTL key add --key-file docs.key > /dev/null; cat docs.key')
    await carol.run(`cat > docs.key <<'END'\n${key}\nEND`)
    const before = await bob.run(add('docs --key-file docs.key --force'))
    const cid = await carol.run(add('bob:docs --key-file docs.key --to carol --force'))
    await bob.run('$CTL get --key-file docs.key -o - @docs/file | cmp - docs/file')
    expect([(await carol.usage()).pins, (await bob.usage()).pins]).toEqual([0, 4])
    await expect(bob.run(add(`docs --key-file docs.key --if ${before}`))).rejects.toThrow('but the request expects')
    await expect(carol.run(add('bob:docs --key-file docs.key --keep 1'))).rejects.toThrow(
      'cannot lower keep from 5 to 1'
    )
    for (const command of ['$CTL alias rm --force bob:docs', '$CTL alias share bob:docs ann'])
      await expect(carol.run(command)).rejects.toThrow('only the owner of the alias can do that')
    await clientOf(peer).access.changeUser('carol', { encrypt: false })
    await expect(carol.run(add('bob:docs --encrypt=false --force'))).rejects.toThrow(/is encrypted|plaintext/)
    // The default of the owner applies to an administrator too.
    await shell(peer, `unset CLUSTER_KEY_FILE; ${add('bob:imported --to bob')}`)
    expect(
      await bob.run(
        'GET="$CTL get --allow-unauthenticated -o -"; $GET @imported/file | cmp - docs/file; $GET --tar @imported | tar t'
      )
    ).toContain('encrypted-index.age')

    await bob.run('$CTL alias share docs carol --cancel')
    await expect(carol.run(`$CTL ls ${cid}`)).rejects.toThrow('not one of your pins')
    await bob.run(`$CTL alias share docs carol; $CTL alias rm --force docs; ${add('docs')}`)
    expect(await carol.client.aliases.list()).toEqual([])
  })
})
