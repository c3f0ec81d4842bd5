import { truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findMissing, pathOf } from '../../scripts/lib/testing/prerequisites.ts'
import { ConsolePage } from '../../e2e/harness/console-page.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { OUR_BINS, Peer } from '../../e2e/harness/peer.ts'
import { LONG_TRASH_RETENTION } from '../../e2e/harness/safeguards.ts'
import { cidTexts } from '../lib/cids.ts'
import type { ImportedPeer } from '../lib/imported-peer.ts'
import { importedPeer } from '../lib/imported-peer.ts'
import { childrenOf, memory } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { median } from '../lib/statistics.ts'

type Page = ConsolePage['page']

const MIB = 1 << 20
/** An eleventh of the pins goes to the trash. */
const SIZES = { small: [1100], full: [110_000], large: [1_100_000] }
const UPLOAD_MIB = { small: 16, full: 1024, large: 3072 }
/** Pages of the pinset that are opened one after the other, and those after which memory is measured first. */
const PAGES = 50
const FIRST_PAGES = 5

/** Further screens and searches, each with an element that appears when it has loaded. */
const SCREENS = [
  ['trash', 'td.name'],
  ['trash?search=pin 77', 'td.name'],
  ['trash?minutes=60', 'td.name'],
  ['pins?search=meta:none=none', '.empty'],
  ['pins?search=bafkreiab', '.pins td, .empty'],
  ['pins?state=failed', '.pins td, .empty'],
  ['pins?state=under_replicated', '.pins td, .empty'],
  ['add', '.drop'],
  ['aliases', '.empty'],
  ['peers', 'td'],
  ['policies', '.empty'],
  ['users', '.empty'],
  ['logs', '.log td'],
  ['settings', 'td']
] as const

const pinset = importedPeer({ name: 'console', sizes: SIZES, isHeld: true, measure: measurePinset })

/** The web console in a browser: a large pinset and trash, and the upload of a large file. */
export const webConsole: Scenario = {
  name: 'console',
  async run(context) {
    if (findMissing(['chromium']).length > 0 || context.bins !== OUR_BINS) return []
    const env = { ...context.env, ...LONG_TRASH_RETENTION }
    return [...(await pinset.run({ ...context, env })), ...(await measureUpload(pathOf('chromium'), context))]
  }
}

async function measurePinset({ peer, count }: ImportedPeer): Promise<Figure[]> {
  await peer.start('rest')
  await settled(peer.daemon)
  await fillTrash(peer, count)
  await settled(peer.daemon)
  await using browser = await ConsolePage.open(pathOf('chromium'), `${peer.rest}/`)
  const { page } = browser
  const isLoaded = (): Promise<void> =>
    page
      .locator('.answer')
      .getByText(/health checks|problem/)
      .waitFor()
  await isLoaded()
  await page.reload({ waitUntil: 'commit' })
  const answer = await page.evaluate<number>(`${WAIT}; until('.answer h1').then(() => performance.now())`)
  await isLoaded()
  const firstRows = await timeTo(page, '#/pins', '.pins td')
  const times: number[] = []
  const heaps: number[] = []
  for (let n = 1; n <= PAGES; n++) {
    times.push(await page.evaluate<number>(NEXT_PAGE))
    if (n === FIRST_PAGES || n === PAGES) heaps.push(await heapOf(page))
  }
  const search = await timeTo(page, `#/pins?search=pin ${count - 1}`, '.pins tr:only-child td')
  const screens: Figure[] = []
  for (const [address, selector] of SCREENS) {
    await timeTo(page, '#/pin/none', 'main > .failure:not(.contact)')
    screens.push({ name: address, value: await timeTo(page, `#/${address}`, selector), unit: 'ms' })
  }
  const [first = 0, last = 0] = heaps
  return [
    { name: 'the answer whether all is safe, after the page is opened', value: answer, unit: 'ms' },
    { name: 'first rows', value: firstRows, unit: 'ms' },
    { name: 'the next page', value: median(times), unit: 'ms' },
    { name: `heap after ${FIRST_PAGES} pages`, value: first, unit: 'MiB' },
    { name: `heap after ${PAGES} pages`, value: last, unit: 'MiB' },
    { name: 'a search by name through all', value: search, unit: 'ms' },
    ...screens
  ]
}

/** Removes the first eleventh of the pins. */
async function fillTrash(peer: Peer, count: number): Promise<void> {
  const { code, stderr } = await peer.ctlWithInput(
    [...cidTexts('state', count)]
      .sort()
      .slice(0, count / 11)
      .join('\n'),
    ['pin', 'rm', '--no-status', '-']
  )
  if (code !== 0) throw new Error(stderr)
}

async function measureUpload(chromium: string, { scale, env }: ScenarioContext): Promise<Figure[]> {
  using directory = temporaryDirectory()
  const file = join(directory.path, 'large.bin')
  writeFileSync(file, '')
  truncateSync(file, UPLOAD_MIB[scale] * MIB)
  const peer = await Peer.init({ directory: directory.path, ...(env && { env }) })
  try {
    await peer.start()
    const others = childrenOf(process.pid)
    await using browser = await ConsolePage.open(chromium, `${peer.rest}/`)
    const held = (): number =>
      childrenOf(process.pid).reduce((sum, pid) => sum + (others.includes(pid) ? 0 : memory(pid)), 0)
    await browser.goTo('Add')
    const before = held()
    let most = before
    const timer = setInterval(() => (most = Math.max(most, held())), 100)
    const start = performance.now()
    await browser.page.getByLabel('Choose files').setInputFiles(file)
    await browser.page.getByRole('cell', { name: '1 of 1' }).waitFor({ timeout: 600_000 })
    clearInterval(timer)
    const seconds = (performance.now() - start) / 1000
    return [
      { name: `an upload of ${UPLOAD_MIB[scale]} MiB`, value: UPLOAD_MIB[scale] / seconds, unit: 'MiB/s' },
      { name: 'memory more of the browser for it', value: most - before, unit: 'MiB' }
    ]
  } finally {
    await peer.stop()
  }
}

/** Milliseconds from the change of the address to the first element that the selector names. */
function timeTo(page: Page, address: string, selector: string): Promise<number> {
  return page.evaluate(`${WAIT}; start = performance.now(); location.hash = ${JSON.stringify(address)}
    until(${JSON.stringify(selector)}).then(() => performance.now() - start)`)
}

/** Resolves when the page has an element; measured in the page, since a call from here takes some milliseconds. */
const WAIT = `until = async (selector) => {
  for (const end = performance.now() + 30_000; document.querySelector(selector) === null; ) {
    if (performance.now() > end) throw new Error(location.hash + ' shows no ' + selector + ': ' + document.body.innerText)
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
}`

const NEXT_PAGE = `(async () => {
  const first = () => document.querySelector('.pins .cid').textContent
  const [start, before] = [performance.now(), first()]
  document.querySelector('.pages :nth-last-child(1 of .button)').click()
  while (first() === before) await new Promise((resolve) => setTimeout(resolve, 1))
  return performance.now() - start
})()`

/** MiB that the scripts of a page hold. */
async function heapOf(page: Page): Promise<number> {
  const session = await page.context().newCDPSession(page)
  await session.send('HeapProfiler.collectGarbage')
  await session.send('Performance.enable')
  const { metrics } = await session.send('Performance.getMetrics')
  await session.detach()
  return (metrics.find(({ name }) => name === 'JSHeapUsedSize')?.value ?? 0) / MIB
}
