/** `npm run console-screenshots`, see scripts/console-screenshots.ts. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathOf } from '../../../scripts/lib/testing/prerequisites.ts'
import { ConsolePage, simulatePeers } from '../console-page.ts'
import { CODED_PIN, exampleCluster, TEXT_PIN } from '../example-cluster.ts'

const DIRECTORY = join(import.meta.dirname, '../../../docs/images/console')
const DESKTOP = { width: 1360, height: 860 }
const PHONE = { width: 360, height: 720 }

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

await take('add', async () => {
  await browser.goTo('Add')
  const files = ['minutes-2026-12.md', 'budget-2027.csv'].map((name) => ({
    name,
    mimeType: 'text/plain',
    buffer: Buffer.from(name.repeat(400))
  }))
  await page.getByLabel('Choose files').setInputFiles(files)
  await page.getByRole('cell', { name: '2 of 2' }).nth(1).waitFor()
})
await take('rebalancing', async () => {
  await browser.goTo('Rebalancing')
  await page.getByRole('button', { name: 'Create plan' }).click()
  await page.getByRole('button', { name: 'Start rebalancing' }).waitFor()
})
await take('drain', async () => {
  await browser.goTo('Peers')
  await page.getByRole('button', { name: 'Manage oslo' }).click()
  await page.getByRole('radio', { name: 'Drain' }).check()
  await page.getByText('will move to').waitFor()
})
await page.keyboard.press('Escape')
for (const [name, screen] of [
  ['aliases', 'Aliases'],
  ['policies', 'Policies'],
  ['denylist', 'Denylist'],
  ['trash', 'Trash'],
  ['users', 'Users'],
  ['tokens', 'Tokens'],
  ['webhooks', 'Webhooks']
] as const) {
  await take(name, async () => {
    await browser.goTo(screen)
    await page.getByRole('heading', { name: screen, level: 1 }).waitFor()
    if (name === 'aliases') await page.getByRole('link', { name: 'www' }).click()
    await page
      .getByRole('cell', name === 'aliases' ? { name: 'Launch' } : {})
      .first()
      .waitFor()
  })
}
await take('policy', async () => {
  await browser.goTo('Policies')
  await page.getByRole('button', { name: 'Edit two-regions' }).click()
  await page.getByLabel('Forbidden tags').fill('region=eu-north')
  await page.getByRole('button', { name: 'Dry run' }).click()
  await page.getByRole('button', { name: 'Apply' }).waitFor()
})
await page.keyboard.press('Escape')
await cluster.at(2).kill()
await take('overview', async () => {
  await browser.goTo('Overview')
  await page.locator('.timeline').getByText('porto is down').waitFor()
})
await take('topology', async () => {
  await browser.goTo('Topology')
  await page.getByRole('button', { name: /^oslo/ }).click()
  await page.getByText('Connected to all').waitFor()
})
await take('topology-100', async () => {
  await simulatePeers(page, 100)
  await page.reload()
  await page.getByRole('button', { name: /^node-007/ }).click()
  await page.getByText('Not connected to').waitFor()
})
await page.unrouteAll({ behavior: 'ignoreErrors' })
await take('peer', async () => {
  await browser.goTo('Peers')
  await page.getByRole('link', { name: 'oslo' }).click()
  await page.getByRole('searchbox').waitFor()
})
await take('coded', async () => {
  await browser.goTo('Pins')
  await page.getByRole('link', { name: CODED_PIN, exact: true }).click()
  await page.getByText('parity shards per group').waitFor()
})
await take('trends', async () => {
  await browser.goTo('Overview')
  await page.getByRole('figure').first().waitFor()
})
await take('problems', async () => {
  await browser.goTo('Problems')
  await page.getByRole('cell', { name: '1 of 2' }).first().waitFor()
})
await take('pins', async () => {
  await browser.goTo('Pins')
  await page.getByRole('checkbox', { name: TEXT_PIN }).check()
  await page.getByRole('cell', { name: 'alice', exact: true }).waitFor()
})
await take('pin', async () => {
  await browser.goTo('Pins')
  await page.getByRole('link', { name: TEXT_PIN }).click()
  await page.getByText('Bergen').waitFor()
})
for (const [name, screen] of [
  ['peers', 'Peers'],
  ['logs', 'Logs'],
  ['settings', 'Settings']
] as const) {
  await take(name, async () => {
    await browser.goTo(screen)
    await page.getByRole('row').nth(2).waitFor()
  })
}

/** Saves a screenshot of the page as WebP, a third of its PNG. */
async function save(name: string): Promise<void> {
  const png = (await page.screenshot()).toString('base64')
  const webp = await encoder.evaluate<string>(`(${ENCODE})('data:image/png;base64,${png}')`)
  writeFileSync(join(DIRECTORY, `${name}.webp`), Buffer.from(webp, 'base64'))
}

/** Takes a screenshot of a screen. The overview is also taken in the dark theme and on a phone. */
async function take(name: string, open: () => Promise<void>): Promise<void> {
  if (wanted.length > 0 && !wanted.includes(name)) return
  await page.setViewportSize(DESKTOP)
  await open()
  await page.locator('p.loading').first().waitFor({ state: 'detached' })
  await page.evaluate(
    name === 'trends'
      ? 'scrollBy(0, document.querySelector(".charts").getBoundingClientRect().top - 80)'
      : 'scrollTo(0, 0)'
  )
  // Messages about what was done are shown for some seconds.
  const messages = page.getByRole('status').getByRole('button', { name: 'Close' })
  while ((await messages.count()) > 0) await messages.first().click()
  await page.mouse.move(DESKTOP.width - 1, DESKTOP.height - 1)
  await save(`${name}-light`)
  if (name === 'overview') {
    await page.emulateMedia({ colorScheme: 'dark' })
    await save(`${name}-dark`)
    await page.emulateMedia({ colorScheme: 'light' })
    await page.setViewportSize(PHONE)
    await save(`${name}-phone`)
  }
  process.stdout.write(`${name}\n`)
}
