// Presses Back in views with long lists, and in lists whose topic has grown in the meantime.
import assert from 'node:assert/strict'
import type { Kafka } from 'kafkajs'
import { poll } from '../../../support/until.ts'
import { call, create, numbered, register, send } from '../scene.ts'
import type { Visitor } from '../visitor.ts'
import { NARROW, shows, WAIT_MS, WIDE } from './audit.ts'
import { openConsole } from './console-setup.ts'
import { keepsPlace, scrollHalfway } from './places.ts'
import { showsRows } from './tables.ts'
import type { Setting } from './tour.ts'

/** Each long view, and an element that it has once it has loaded. */
const LONG_VIEWS: Readonly<Record<string, string>> = {
  '/topics': '[aria-rowcount="62"]',
  '/schemas': '[aria-rowcount="61"]',
  '/search?q=1': 'text=records found, ',
  '/topics/long?from=oldest': '[aria-rowcount="101"]',
  '/topics/long?q=1': '[aria-rowcount="139"]',
  '/topics/long/settings': '.setting',
}

export async function placesTour(setting: Setting): Promise<void> {
  const { visitor, kafka } = await openConsole(setting, ['--schema-registry-port=0'])
  const { page } = visitor
  const { registry } = await call(visitor, 'cluster', {})
  for (let n = 0; n < 60; n++) {
    await call(visitor, 'createTopic', { topic: `t${n}`, partitions: 1, replicas: 1, settings: {} })
    await register(registry, `t${n}-value`, { schema: '"string"' })
  }
  await send(kafka, 'long', numbered(1, 300))
  for (const window of [NARROW, WIDE]) {
    await page.setViewportSize(window)
    for (const [path, loaded] of Object.entries(LONG_VIEWS)) {
      await visitor.open(path)
      await page.locator(loaded).first().waitFor()
      await scrollHalfway(page)
      await keepsPlace(page)
    }
    await returnFromRecord(visitor)
    await zoomMap(visitor)
  }
  await returnToGrownTopic(visitor, kafka)
}

/** On a phone, the open record hides the list. */
async function returnFromRecord(visitor: Visitor): Promise<void> {
  const { page } = visitor
  const list = page.locator('.rows')
  const isAt = async (wanted: number) => {
    const read = () => list.evaluate((element) => element.scrollTop)
    assert.equal(await poll(WAIT_MS, read, (top) => top === wanted), wanted)
  }
  await visitor.open('/topics/long')
  await visitor.column(0)
  await list.evaluate((element) => element.scrollTo(0, 900))
  await page.locator('.row .value', { hasText: /^260$/ }).click()
  await page.getByRole('button', { name: 'Resend' }).waitFor()
  await keepsPlace(page)
  await visitor.button('Close the record')
  await isAt(900)
  await page.reload()
  await isAt(900)
}

async function zoomMap(visitor: Visitor): Promise<void> {
  const { page } = visitor
  await visitor.open('/flow')
  await page.getByLabel('Zoom').selectOption('150%')
  await page.getByText('topics without known writers').click()
  await scrollHalfway(page)
  await keepsPlace(page)
}

/** A list that Back has restored, or that the user asks for again, has the new records. */
async function returnToGrownTopic(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  const table = page.getByRole('table', { name: 'Records' })
  const produceWhileAway = async (value: string) => {
    await page.getByRole('link', { name: 'Settings' }).click()
    await table.waitFor({ state: 'detached' })
    await send(kafka, 'grown', [{ value }])
    await page.goBack()
  }
  await create(kafka, 'grown', 1)
  await visitor.open('/topics/grown?q=tea')
  await shows(table, /No records match/)
  await send(kafka, 'grown', [{ value: 'green tea' }])
  await page.getByRole('searchbox').press('Enter')
  await showsRows(table, { Value: 'green tea' })
  await page.getByText('1 record found').waitFor()
  await produceWhileAway('black tea')
  await showsRows(table, { Value: 'black tea' })

  await visitor.open('/topics/grown?from=oldest')
  await shows(table, /No more records/)
  await produceWhileAway('coffee')
  await shows(table, /coffee No more records/)

  await visitor.open('/topics/grown?live=off')
  await shows(table, /No more records/)
  await produceWhileAway('cocoa')
  await visitor.button(/New records/)
  await showsRows(table, { Value: 'cocoa' })
}
