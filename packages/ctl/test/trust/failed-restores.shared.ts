/** Fails a restore at each of its requests in turn, runs the job, and repeats the restore. */
import { randomBytes, randomUUID } from 'node:crypto'
import { describe, expect, it } from '@jest/globals'
import { ServedContent } from '../served-content.ts'
import { JOB, Machine } from './machine.ts'

/** Each makes the responses fail from, or at, the one for which `isHit` returns true. */
export const FAULTS = {
  'one 502'(served, isHit) {
    served.isDown = isHit
  },
  'an outage'(served, isHit) {
    served.isDown = lasting(isHit)
  },
  'half a response'(served, isHit) {
    served.tamper = (body) => (isHit() ? body.subarray(0, body.length >> 1) : body)
  },
  'a lost connection'(served, isHit) {
    const isLost = lasting(isHit)
    served.tamper = (body) => (isLost() ? undefined : body)
  }
} satisfies Record<string, (served: ServedContent, isHit: () => boolean) => void>

function lasting(isHit: () => boolean): () => boolean {
  let wasHit = false
  return () => {
    wasHit ||= isHit()
    return wasHit
  }
}

/** The paths that each target has lost. */
export const TARGETS = {
  'a new directory': [''],
  'an empty directory': ['a', 'd', 'e', 'z'],
  'a partly filled directory': ['a', 'd/large', 'e']
}

export type Cell = readonly [target: keyof typeof TARGETS, fault: keyof typeof FAULTS, by: 'alias' | 'CID']

export function sweepRestores(cells: readonly Cell[]): void {
  const served = new ServedContent()
  const files = { a: 'a', 'd/large': randomBytes(150_000).toString('hex'), 'd/small': 'small', 'e/f/g': 'g', z: 'z' }

  describe.each([
    ['plain', '--encrypt=false', ''],
    ['encrypted', '--encrypt', '--encrypt']
  ])('status 0 means every file of %s content', (_, jobFlag, getFlag) => {
    it.each(cells)('in %s, after %s at any request, by %s', async (target, fault, by) => {
      const laptop = new Machine(served, 'laptop', `a${randomUUID()}`)
      await laptop.succeed('key add')
      laptop.write(files)
      const job = `${JOB} ${jobFlag} ~/tree`
      const cid = await laptop.succeed(job)
      const get = `get --archive ${getFlag} -o ~/tree ${by === 'CID' ? cid : '@NAME'}`
      let failures = 0
      // The last run has no request left to fail.
      for (let position = 0, count = 0; position <= count; position++) {
        laptop.write(Object.fromEntries(TARGETS[target].map((path) => [path, null])))
        let requests = 0
        FAULTS[fault](served, () => requests++ === position)
        const first = await laptop.run(get)
        served.tamper = (body) => body
        served.isDown = () => false
        count = requests
        if (first.status !== 0) failures++

        const nightly = await laptop.run(job)
        if (first.status === 0) expect(nightly).toMatchObject({ status: 0 })
        if (nightly.status === 0) expect(laptop.files()).toEqual(files)
        expect(await laptop.run(get)).toMatchObject({ status: 0 })
        expect(laptop.files()).toEqual(files)
      }
      expect(failures).toBeGreaterThan(0)
      await laptop.succeed(job)
    })
  })
}
