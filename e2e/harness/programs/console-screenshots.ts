/** `npm run console-screenshots`, see scripts/console-screenshots.ts. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathOf } from '../../../scripts/lib/testing/prerequisites.ts'
import { ConsolePage } from '../console-page.ts'
import { ADMIN, exampleCluster } from '../example-cluster.ts'

const DIRECTORY = join(import.meta.dirname, '../../../docs/images/console')
const DESKTOP = { width: 1360, height: 900 }

/** Compresses a screenshot; only the browser can write WebP. */
const ENCODE = `async (url) => {
  const image = await createImageBitmap(await (await fetch(url)).blob())
  const canvas = new OffscreenCanvas(image.width, image.height)
  canvas.getContext('2d').drawImage(image, 0, 0)
  const blob = await canvas.convertToBlob({ type: 'image/webp', quality: 0.85 })
  const reader = new FileReader()
  await new Promise((resolve) => {
    reader.onload = resolve
    reader.readAsDataURL(blob)
  })
  return reader.result.split(',')[1]
}`

/** Screens to take; none: all. */
const wanted = process.argv.slice(2)

const chromium = pathOf('chromium')
await using cluster = await exampleCluster()
await using browser = await ConsolePage.open(chromium, `${cluster.at(0).rest}/`)
const { page } = browser
const encoder = await page.context().newPage()

await page.getByLabel('Username').fill(ADMIN.username)
await page.getByLabel('Password').fill(ADMIN.password)
await page.getByRole('button', { name: 'Log in' }).click()

await take('overview', async () => {
  await page.getByText('all health checks passed').waitFor()
  await page.getByText('Repair and transfers').waitFor({ state: 'detached' })
  await page.getByRole('img', { name: /^Pins: .* maximum 15/ }).waitFor()
  await page.getByRole('img', { name: /^Write throughput: .* maximum [\d.]+\sMB/ }).waitFor()
  await page.getByRole('cell', { name: 'no pins at risk' }).nth(4).waitFor()
})
await take('pins', async () => {
  await browser.goTo('Pins')
  await page.getByRole('cell', { name: 'alice', exact: true }).waitFor()
})
await take('peers', async () => {
  await browser.goTo('Peers')
  await page.getByRole('button', { name: 'Create plan' }).click()
  await page.getByText(/Start rebalancing|There is nothing to move/).waitFor()
})
// The pins survive one failure without a repair.
await Promise.all([2, 4].map((index) => cluster.at(index).kill()))
await take('incident', async () => {
  await browser.goTo('Overview')
  await page
    .getByText(/porto.*prague are down/)
    .first()
    .waitFor()
  await page.getByText('Repair starts').nth(1).waitFor()
})

/** Saves a screenshot of the page as WebP, a third of its PNG. */
async function save(name: string): Promise<void> {
  const png = (await page.screenshot()).toString('base64')
  const webp = await encoder.evaluate<string>(`(${ENCODE})('data:image/png;base64,${png}')`)
  writeFileSync(join(DIRECTORY, `${name}.webp`), Buffer.from(webp, 'base64'))
}

/** Opens a screen, and saves a screenshot. */
async function take(name: string, open: () => Promise<void>): Promise<void> {
  if (wanted.length > 0 && !wanted.includes(name)) return
  await page.setViewportSize(DESKTOP)
  await open()
  await page.locator('p.loading').first().waitFor({ state: 'detached' })
  await page.evaluate('scrollTo(0, 0)')
  // Messages about what was done are shown for some seconds.
  const messages = page.getByRole('status').getByRole('button', { name: 'Close' })
  while ((await messages.count()) > 0) await messages.first().click()
  await page.mouse.move(DESKTOP.width - 1, DESKTOP.height - 1)
  await save(`${name}-light`)
  process.stdout.write(`${name}\n`)
}
