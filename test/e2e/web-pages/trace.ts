// Opens traces from disk in Chromium: the typical failures, two rounds side by side, and
// records that are markup. Checks the keyboard, the filters and accessibility.
// Usage: `npx tsx test/e2e/web-pages/trace.ts [FOLDER]` after a build. FOLDER receives files and pictures.
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page } from 'playwright-core'
import { traceHtml } from '../../../src/addons/trace/html.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { FAILURES, order, PATIENT, Shop, TOPICS } from '../../testing/trace/failures.ts'
import { documentOf } from '../../testing/trace/saved.ts'
import { seriousFaults } from './checks.ts'
import { startBrowser } from './visitor.ts'

const MARKUP = '</script><img src=x onerror=alert(1)><script>alert(2)</script><!--'
const FAILED_AT = { file: 'billing.test.ts', line: 24, code: 'expect(bookings).toHaveLength(1)' }
const VIEWPORTS = { wide: { width: 1280, height: 800 }, narrow: { width: 390, height: 844 } }

const [kept] = process.argv.slice(2)
const folder = kept ?? mkdtempSync(path.join(tmpdir(), 'samsa-trace-'))
mkdirSync(folder, { recursive: true })
const fileOf = (name: string) => path.resolve(folder, `${name.replaceAll(' ', '-')}.html`)

async function record(name: string, run: (shop: Shop) => Promise<string>, title = name) {
  const shop = new Shop(await startKafka({ topics: TOPICS, trace: true }))
  await shop.kafka.trace.save({
    title,
    failure: await run(shop),
    failedAt: FAILED_AT,
    file: fileOf(name),
  })
  await shop.close()
  await shop.kafka.stop()
}

const TITLE = 'billing.test.ts > books each order once'
await Promise.all(Object.entries(FAILURES).map(([name, run]) => record(name, run, TITLE)))
await record('calm', async (shop) => {
  await shop.book()
  await shop.kafka.waitForGroup('billing', PATIENT)
  await (await shop.producer('shop')).send({ topic: 'orders', messages: [order(1)] })
  return shop.kafka.waitForNoLag('billing', PATIENT).then(() => '')
})
await record(
  'markup',
  async (shop) => {
    const messages = [{ key: MARKUP, value: MARKUP, headers: { [MARKUP]: MARKUP } }]
    await (await shop.producer(MARKUP)).send({ topic: 'orders', messages })
    return MARKUP
  },
  MARKUP,
)
const booking = documentOf(fileOf('a double booking'))
const timelines = [
  { ...documentOf(fileOf('calm')).timelines[0]!, label: 'Calm round' },
  { ...booking.timelines[0]!, label: 'Hazard round: redeliver' },
]
writeFileSync(fileOf('compared'), traceHtml(nodeFileSystem(), { ...booking, timelines }))

const browser = await startBrowser()
const problems: string[] = []
try {
  const page = await browser.newPage({ viewport: VIEWPORTS.wide })
  page.setDefaultTimeout(PATIENT.timeoutMs)
  page.on('pageerror', (error) => problems.push(error.message))
  page.on('dialog', (dialog) => problems.push(`Dialog: ${dialog.message()}`))
  page.on('request', (sent) => sent.isNavigationRequest() || problems.push(`Loaded ${sent.url()}`))
  for (const name of Object.keys(FAILURES)) {
    await open(page, name)
    const sentence = await page.locator('.sentence').textContent()
    assert.equal(sentence, documentOf(fileOf(name)).diagnosis!.sentence)
    console.log(`${name}: ${sentence}`)
    if (kept) await page.screenshot({ path: fileOf(name).replace(/html$/, 'png') })
  }
  await checkKeyboardAndFilters(page)
  await checkMarkup(page)
  await open(page, 'compared')
  const calm = page.getByRole('region', { name: 'Calm round' })
  await calm.locator('.row.on-path', { hasText: 'Received' }).waitFor()
  for (const name of ['a double booking', 'compared']) await checkAppearance(page, name)
  assert.deepEqual(problems, [])
  console.log('The trace page passed all checks.')
} finally {
  await browser.close()
  if (kept === undefined) rmSync(folder, { recursive: true })
}

async function open(page: Page, name: string) {
  await page.goto(pathToFileURL(fileOf(name)).href)
  await page.locator('.row').first().waitFor()
}

async function checkKeyboardAndFilters(page: Page) {
  await open(page, 'a double booking')
  const selected = (text: RegExp) =>
    page.locator('.row[aria-selected=true]', { hasText: text }).waitFor()
  const rows = async (count: number) => {
    await page.getByText(new RegExp(`^${count} of \\d+ events`)).waitFor()
    assert.equal(await page.locator('.row').count(), count)
  }
  await page.getByText(`Failed at billing.test.ts:24 ${FAILED_AT.code}`).waitFor()
  await selected(/Received.*orders-0@0.*delivery 2/)
  await page.getByText('Received 2 times. Covered by a commit of billing.').waitFor()
  await page.getByRole('listbox').focus()
  await page.keyboard.press('ArrowRight')
  await selected(/Committed.*Offset 1/)
  await page.keyboard.press('p')
  await selected(/Wrote.*bookings-0@1.*copy 2/)
  await page.getByText('No client received it.').waitFor()
  await page.keyboard.press('Escape')
  await page.getByText('Select a record').waitFor()
  await page.keyboard.press('/')
  await page.keyboard.type('ADA')
  await rows(4)
  await page.getByLabel('Client', { exact: true }).selectOption('shop')
  await rows(1)
  await page.getByRole('button', { name: 'Show event' }).click()
  await selected(/delivery 2/)
  await page.getByLabel('Topic', { exact: true }).selectOption('bookings')
  await rows(3)
  await page.getByRole('button', { name: 'Only problems' }).click()
  await rows(1)
}

async function checkMarkup(page: Page) {
  await open(page, 'markup')
  await page.locator('.row.write').click()
  await page.getByRole('heading', { name: 'Headers' }).waitFor()
  assert.deepEqual(await page.locator('.details pre').allTextContents(), [MARKUP, MARKUP])
  assert.equal(await page.title(), `${MARKUP} - Samsa trace`)
  assert.equal(await page.locator('img, #page script').count(), 0)
}

async function checkAppearance(page: Page, name: string) {
  await open(page, name)
  for (const [size, viewport] of Object.entries(VIEWPORTS)) {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.setViewportSize(viewport)
      await page.emulateMedia({ colorScheme })
      const view = `${size}-${colorScheme}`
      for (const fault of await seriousFaults({ page })) problems.push(`${name}, ${view}: ${fault}`)
      const width = await page.evaluate('document.documentElement.scrollWidth')
      if (width !== viewport.width) problems.push(`${name}, ${view}: ${width} pixels wide`)
      const picture = fileOf(name).replace(/\.html$/, `-${view}.png`)
      if (kept) await page.screenshot({ path: picture, fullPage: true })
    }
  }
  await page.setViewportSize(VIEWPORTS.wide)
}
