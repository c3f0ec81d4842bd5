import { join } from 'node:path'
import { temporaryFolder } from '../../e2e/harness/folder.ts'
import { cidTexts } from './cids.ts'
import { Floors } from './floor.ts'
import { readLines, sendAll } from './load.ts'

/** Lines a second of consecutive lists of three processes that do nothing else. */
export async function listFloor(count: number, lists: number): Promise<number[]> {
  using folder = temporaryFolder()
  await using floors = new Floors()
  const paths = Array.from(cidTexts('floor', count), (cid) => `/pins/${cid}`)
  const start = async (name: string, others: readonly number[]): Promise<number> => {
    const { port } = await floors.start('list-floor', [join(folder.path, name), ...others])
    await sendAll(port, 'POST', paths, 32)
    return port
  }
  const port = await start('first', [await start('second', []), await start('third', [])])
  const speeds: number[] = []
  while (speeds.length < lists) {
    const { lines, last } = await readLines(port, '/pins')
    speeds.push(lines / (last / 1000))
  }
  return speeds
}
