// Uses the live timeline of `samsa start` in Chromium, with and without a control port.
// Usage: `npx tsx test/e2e/web-pages/timeline.ts [FOLDER]` after a build. FOLDER receives pictures.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { order, Shop } from '../../testing/trace/failures.ts'
import { seriousFaults } from './checks.ts'
import { startBrowser, startConsole, startWithConsole, Visitor } from './visitor.ts'

const MARKUP = '</script><img src=x onerror=alert(1)>'
const VIEWPORTS = { narrow: { width: 390, height: 844 }, wide: { width: 1280, height: 800 } }
const AUTHORIZER = [
  '--set=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  '--set=super.users=User:ANONYMOUS',
]

const [folder] = process.argv.slice(2)
for (const one of ['logs', folder]) if (one) mkdirSync(one, { recursive: true })
const browser = await startBrowser()
try {
  await visit([], async (visitor, shop) => {
    await checkRecording(visitor, shop)
    await checkAppearance(visitor)
    await checkControls(visitor, shop)
  })
  await visit(['--control-port', '0'], checkRecording)
  await visit(AUTHORIZER, async ({ page }, _, port) => {
    await page.locator('.empty', { hasText: /not available.*authorizer/ }).waitFor()
    const standalone = await startConsole({ bootstrap: { host: 'localhost', port } })
    try {
      await page.goto(`${standalone.url}/timeline`)
      await page.getByText('This console is only a client').waitFor()
      await page.goto('about:blank')
    } finally {
      await standalone.stop()
    }
  })
  await checkRestart()
  console.log('The timeline passed all checks.')
} finally {
  await browser.close()
}

async function visit(
  words: string[],
  check: (visitor: Visitor, shop: Shop, port: number) => Promise<void>,
) {
  const broker = await startWithConsole(['-t', 'orders', '-t', 'bookings', '-t', 'bulk', ...words])
  const clientSettings = () => ({ kafkajs: { brokers: [broker.bootstrap] } })
  const shop = new Shop({ clientSettings } as never)
  try {
    const visitor = await Visitor.arrive(browser, broker.url)
    await visitor.open('/timeline')
    await check(visitor, shop, Number(broker.bootstrap.split(':')[1]))
    assert.deepEqual(visitor.problems, [])
    await visitor.leave()
  } finally {
    await shop.close()
    await broker.stop()
  }
}

/** The consumer joins, and waits in a fetch, before the recording starts. */
async function checkRecording(visitor: Visitor, shop: Shop) {
  const { page } = visitor
  await shop.book()
  await visitor.button('Start recording')
  await page.getByText('Recording', { exact: true }).waitFor()
  await (await shop.producer('shop')).send({ topic: 'orders', messages: [order(1), order(2)] })
  await page.locator('.row', { hasText: 'Offset 2 of orders-0' }).waitFor()
  await page.locator('.row', { hasText: /Received.*"order-1"/ }).click()
  await page.getByText('Received once. Covered by a commit of billing.').waitFor()
  await page.locator('.details dl', { hasText: 'Groupbilling' }).waitFor()
  const lanes = await page.locator('.lane-names div').allTextContents()
  assert.deepEqual(lanes.sort(), ['Broker', 'billing', 'shop'])
}

async function checkAppearance({ page, problems }: Visitor) {
  for (const [size, viewport] of Object.entries(VIEWPORTS)) {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.setViewportSize(viewport)
      await page.emulateMedia({ colorScheme })
      const view = `timeline-${size}-${colorScheme}`
      for (const fault of await seriousFaults({ page })) problems.push(`${view}: ${fault}`)
      const width = await page.evaluate('document.documentElement.scrollWidth')
      if (width !== viewport.width) problems.push(`${view}: ${width} pixels wide`)
      if (folder) await page.screenshot({ path: path.join(folder, `${view}.png`) })
    }
  }
}

async function checkControls(visitor: Visitor, shop: Shop) {
  const { page } = visitor
  const producer = await shop.producer(MARKUP)
  const send = (values: string[]) =>
    producer.send({ topic: 'bulk', messages: values.map((value) => ({ value })) })
  const row = (text: string) => page.locator('.row', { hasText: text })
  await visitor.button('Show latest events')
  const javaId = 'consumer-shipping-1'
  await (await shop.producer(javaId)).send({ topic: 'bookings', messages: [order(3)] })
  const cell = page.locator('.row .client', { hasText: javaId }).first()
  assert.equal(await cell.evaluate((one) => one.scrollWidth - one.clientWidth), 0)
  await visitor.button('Pause')
  await row('Recording paused').waitFor()
  await send(['unrecorded'])
  await visitor.button('Resume')
  await page.getByText('Recording', { exact: true }).waitFor()
  await send([MARKUP])
  await row(`bulk-0@1 ${MARKUP}`).waitFor()
  assert.equal(await row('unrecorded').count(), 0)
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    visitor.button('Save as HTML'),
  ])
  await download.saveAs('logs/timeline.html')
  await send(Array.from({ length: 6000 }, (_, i) => `flood ${i}`))
  await page.getByText(/^Left out: [\d,]+ earlier events/).waitFor()
  await row('flood 5999').waitFor()
  await visitor.button('Clear')
  await page.getByText(/^Left out: [\d,]+ earlier events/).waitFor({ state: 'detached' })
  await page.goto(pathToFileURL('logs/timeline.html').href)
  await row(`bulk-0@1 ${MARKUP}`).waitFor()
  assert.equal(await page.locator('img').count(), 0)
}

async function checkRestart() {
  let broker = await startWithConsole()
  try {
    const visitor = await Visitor.arrive(browser, broker.url)
    const { page } = visitor
    const lost = page.getByText('The recording is gone')
    await visitor.open('/timeline')
    for (const name of ['Start recording', 'Pause', 'Clear']) await visitor.button(name)
    await page.getByText('Start recording to see').waitFor()
    assert.equal(await lost.count(), 0)
    await visitor.button('Start recording')
    await page.getByText('Recording', { exact: true }).waitFor()
    await broker.stop()
    await page.getByText('Disconnected', { exact: true }).waitFor()
    await page.locator('.notice.across').waitFor()
    await page.getByRole('alert').waitFor({ state: 'hidden' })
    broker = await startWithConsole([], new URL(broker.url).port)
    await lost.waitFor()
    await visitor.button('Start recording')
    await lost.waitFor({ state: 'detached' })
    await visitor.leave()
  } finally {
    await broker.stop()
  }
}
