import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import { accepts, CAR_FORMS } from './car-forms.shared.ts'

needs('go-release', 'kubo').describe('a Go peer', () => {
  it('accepts the CARs that the table lists, and is not sent import options that it would ignore', async () => {
    await using stack = new AsyncDisposableStack()
    const directory = stack.use(temporaryDirectory()).path
    const namespace = stack.use(await Namespace.open())
    const kubo = stack.adopt(await startKubo(pathOf('kubo'), directory, namespace), (node) => node.kill())
    const peer = await Peer.init({ directory, namespace, ipfsPort: kubo.port, bins: pathOf('go-release') })
    stack.defer(() => peer.dispose())
    await peer.start()
    const accepted: string[] = []
    for (const car of CAR_FORMS) {
      if (await accepts(`${peer.rest}/add?format=car&local=true&stream-channels=false`, car)) accepted.push(car.name)
    }
    expect(accepted).toEqual(CAR_FORMS.filter(({ go }) => go).map(({ name }) => name))
    const { code, stderr } = await peer.ctlOf(OUR_BINS, 'add', '--inline', import.meta.filename)
    expect(code).toBe(1)
    expect(stderr).toContain('cannot import with inline')
  })
})
