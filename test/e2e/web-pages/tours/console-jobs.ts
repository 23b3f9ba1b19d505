// Everyday jobs in the console, in which a slip would lose records or the user's place.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { Kafka } from 'kafkajs'
import { poll } from '../../../support/until.ts'
import { call, commit, create, numbered, register, send } from '../scene.ts'
import type { Visitor } from '../visitor.ts'
import { auditFully, shows, WAIT_MS } from './audit.ts'
import { choose, chooseFile, drinkSchema, openConsole } from './console-setup.ts'
import { doubleClick } from './forms.ts'
import { readTable, showsRows } from './tables.ts'
import type { Setting } from './tour.ts'

type Job = (visitor: Visitor, kafka: Kafka) => Promise<void>

export const JOBS: readonly Job[] = [
  shortenRetention,
  changeOutdatedSetting,
  deleteRecreatedTopic,
  emptyRefilledTopic,
  repeatClone,
  pauseAtRecord,
  importAgain,
  importAmbiguousTable,
  filterFromOffset,
  resumeLive,
  readOldRecords,
  keepPlace,
  produceAfterResend,
  deleteSchemasTopic,
  resetAllTopics,
]

export async function jobsTour(setting: Setting): Promise<void> {
  const { visitor, kafka } = await openConsole(setting, ['--schema-registry-port=0'])
  setting.expectStatus(409, '"shared"')
  setting.expectMissing('"shared"')
  for (const job of JOBS) await job(visitor, kafka)
}

async function shortenRetention(visitor: Visitor, kafka: Kafka): Promise<void> {
  const dialog = visitor.page.getByRole('dialog')
  await send(kafka, 'kept', numbered(1, 5000))
  await visitor.open('/topics/kept/settings?q=retention.ms')
  await visitor.button('Edit retention.ms')
  await dialog.getByLabel('Value').fill('-0')
  await visitor.button('Save')
  await shows(dialog, /5,000 of 5,000 records will expire.*Later records expire too/)
  await dialog.getByLabel('Value').fill('3600')
  await dialog.getByText('3.6 seconds').waitFor()
  await doubleClick(dialog.getByRole('button', { name: 'Save' }), () =>
    shows(dialog, /5,000 of 5,000 records will expire.*Later records expire too/),
  )
  await auditFully(visitor.page)
  assert.deepEqual((await call(visitor, 'topic', { topic: 'kept' })).settings, {})
  await visitor.button('Save and delete records')
  await dialog.waitFor({ state: 'detached' })
  const { settings } = await call(visitor, 'topic', { topic: 'kept' })
  assert.deepEqual(settings, { 'retention.ms': '3600' })
}

async function changeOutdatedSetting(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  await create(kafka, 'shared', 1)
  await visitor.open('/topics/shared/settings?q=retention.ms')
  await visitor.button('Edit retention.ms')
  await call(visitor, 'changeSetting', { topic: 'shared', name: 'retention.ms', value: '7200000' })
  await page.getByText('2 hours').waitFor()
  await dialog.getByLabel('Value').fill('86400000')
  await visitor.button('Save')
  await shows(dialog.getByRole('alert'), /^The setting retention.ms has changed/)
  const { settings } = await call(visitor, 'topic', { topic: 'shared' })
  assert.deepEqual(settings, { 'retention.ms': '7200000' })
}

/** The page behind the dialog learns of the new topic, but the user has confirmed the old one. */
async function deleteRecreatedTopic(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  await visitor.open('/topics/shared/groups')
  await page.getByText('· 1 partition').waitFor()
  await choose(visitor, 'Delete topic')
  await dialog.getByRole('textbox').fill('shared')
  await call(visitor, 'deleteTopic', { topic: 'shared' })
  await create(kafka, 'shared', 2)
  await page.getByText('· 2 partitions').waitFor()
  await visitor.button('Delete topic')
  await shows(dialog.getByRole('alert'), /^Topic shared has changed/)
}

async function emptyRefilledTopic(visitor: Visitor, kafka: Kafka): Promise<void> {
  const dialog = visitor.page.getByRole('dialog')
  await send(kafka, 'refilled', numbered(1, 10))
  await visitor.open('/topics/refilled')
  await choose(visitor, 'Delete all records')
  await shows(dialog, /This deletes 10 records/)
  await call(visitor, 'emptyTopic', { topic: 'refilled' })
  await send(kafka, 'refilled', numbered(1, 3))
  await visitor.button('Delete all records')
  await dialog.waitFor({ state: 'detached' })
  const { partitions } = await call(visitor, 'topic', { topic: 'refilled' })
  assert.deepEqual([partitions[0].start, partitions[0].end], [10, 13])
}

async function repeatClone(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  const copying = /\/api\/copyRecords$/
  await send(kafka, 'cloned', numbered(1, 10))
  await visitor.open('/topics/cloned')
  await choose(visitor, 'Clone topic')
  await dialog.getByLabel('Also copy the records').check()
  // The copy is complete, but the page does not learn of it.
  await page.route(copying, (route) => route.fetch())
  for (const [label, stop] of [
    ['Create', () => visitor.button('Stop')],
    ['Delete and clone again', () => page.keyboard.press('Escape')],
  ] as const) {
    await Promise.all([page.waitForRequest(copying), visitor.button(label)])
    const end = async () =>
      (await call(visitor, 'topic', { topic: 'cloned-copy' })).partitions[0].end
    assert.equal(await poll(WAIT_MS, end, (offset) => offset === 10), 10)
    await Promise.all([
      page.waitForEvent('requestfailed', (one) => copying.test(one.url())),
      stop(),
    ])
    await shows(dialog, /The clone is incomplete. Topic cloned-copy exists/)
  }
  await auditFully(page)
  await page.unroute(copying)
  await visitor.button('Delete and clone again')
  await page.getByRole('heading', { name: 'cloned-copy' }).waitFor()
  await page.getByText('10 records · 1 partition').waitFor()
}

async function pauseAtRecord(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  await send(kafka, 'paused', [{ value: 'first' }])
  await visitor.open('/topics/paused')
  await page.getByRole('cell', { name: 'first' }).click()
  await page.locator('button.live').click()
  await page.goBack()
  await page.waitForURL(/\/paused\?live=off$/)
}

async function importAgain(visitor: Visitor, kafka: Kafka): Promise<void> {
  await create(kafka, 'again', 1)
  await visitor.open('/topics/again')
  for (let round = 0; round < 2; round++) {
    await choose(visitor, 'Import')
    await chooseFile(visitor, 'again.jsonl', '{"value":"a"}\n{"value":"b"}\n')
    await visitor.button('Import 2 records')
    await visitor.page.getByText('2 of 2 imported. Done.').waitFor()
    await visitor.button('Close')
    await choose(visitor, 'Delete all records')
    await visitor.button('Delete all records')
    await visitor.page.getByRole('dialog').waitFor({ state: 'detached' })
  }
}

async function importAmbiguousTable(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  await create(kafka, 'prices', 1)
  await visitor.open('/topics/prices')
  await choose(visitor, 'Import')
  await chooseFile(visitor, 'prices.csv', 'tea,3\ncoffee,4\n')
  await dialog.getByLabel('Format').selectOption('table')
  await shows(dialog.getByRole('alert'), /No records were imported/)
  await dialog.locator('p', { hasText: 'the file with no header row' }).getByRole('button').click()
  await dialog.getByText(/^Options/).click()
  await dialog.getByLabel('Column names').fill('drink, price')
  await dialog.getByLabel('Column names').press('Enter')
  await shows(dialog, /Columns: "drink", "price"/)
  await auditFully(page)
  await visitor.button('Import 2 records')
  await showsRows(page.locator('.of-records'), { Offset: '0', Value: /^\{"drink":"tea","price":/ })
}

async function filterFromOffset(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  await create(kafka, 'part', 2)
  await send(kafka, 'part', numbered(2, 10))
  await visitor.open('/topics/part?partition=1&from=offset:10')
  await page.getByText('No records at or after this offset.').waitFor()
  await page.getByLabel('Offset', { exact: true }).fill('7')
  await visitor.button('Go')
  await choose(visitor, 'Export')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('link', { name: 'Download' }).click(),
  ])
  const lines = readFileSync(await download.path(), 'utf8')
    .trim()
    .split('\n')
  assert.deepEqual(
    lines.map((line) => JSON.parse(line).offset),
    [7, 8, 9],
  )
  await page.getByRole('searchbox').fill('1')
  await visitor.button('Search')
  await page.getByText('3 records found, 3 scanned').waitFor()
  assert.equal(await page.getByLabel('Offset', { exact: true }).inputValue(), '7')
}

async function resumeLive(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  const table = page.getByRole('table', { name: 'Records' })
  await create(kafka, 'burst', 3)
  await visitor.open('/topics/burst?live=off')
  await page.getByText('No records to show').waitFor()
  const now = Date.now()
  const burst = numbered(3, 1200).map((one, n) => ({ ...one, timestamp: `${now - 3600 + n}` }))
  await send(kafka, 'burst', burst)
  await visitor.button('Live')
  await showsRows(table, { Value: '3599' }, { Value: '3598' }, { Value: '3597' })
  await visitor.button('Live')
  await send(kafka, 'burst', [{ partition: 0, value: 'last' }])
  await visitor.button('Live')
  await showsRows(table, { Value: 'last' })
  await page.getByText('skipped 1,600 records').waitFor()
  assert.equal(await table.getAttribute('aria-rowcount'), '2002')
}

async function readOldRecords(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  await create(kafka, 'old', 1, { 'cleanup.policy': 'compact' })
  const timestamp = `${Date.now() - 2 * 86_400_000}`
  await send(kafka, 'old', [{ key: 'customer-17', value: 'from yesterday', timestamp }])
  for (const path of ['/search?q=yesterday', '/topics/old']) {
    await visitor.open(path)
    await visitor.column(0)
    await auditFully(page)
  }
  await page.getByRole('row', { name: 'customer-17' }).click()
  await page.getByRole('button', { name: 'Resend' }).waitFor()
  await auditFully(page)
  const time = page.locator('.row.selected > :first-child')
  assert.ok(await time.evaluate((cell) => cell.scrollWidth <= cell.clientWidth), 'Time is cut off')
  await choose(visitor, 'Delete all records')
  await shows(page.getByRole('dialog'), /^Cannot delete .* is compacted/)
}

async function keepPlace(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  const table = page.getByRole('table', { name: 'Records' })
  const topValue = async () => (await readTable(table))[0]?.['Value']
  await send(kafka, 'long', numbered(1, 600))
  await visitor.open('/topics/long?live=off')
  const scrollDown = () => table.evaluate((list) => (list.scrollTo(0, 9000), list.scrollTop))
  await poll(WAIT_MS, scrollDown, (top) => top === 9000)
  await page.getByRole('cell', { name: '290', exact: true }).first().click()
  const top = await topValue()
  await send(kafka, 'long', [{ value: 'new' }])
  await page.getByRole('link', { name: 'Settings' }).click()
  await table.waitFor({ state: 'detached' })
  await page.goBack()
  await shows(page.locator('.row.selected'), / 290$/)
  assert.equal(await topValue(), top)
  await choose(visitor, 'Export')
  await visitor.button('Cancel')
  await page.getByText('601 records').waitFor()
  assert.equal(await topValue(), top)
  await table.evaluate((list) => list.scrollTo(0, 0))
  assert.equal(await poll(WAIT_MS, topValue, (value) => value !== top), '599')
}

async function produceAfterResend(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  const { registry } = await call(visitor, 'cluster', {})
  const first = await register(registry, 'drinks-value', { schema: drinkSchema('size') })
  const last = await register(registry, 'drinks-value', { schema: drinkSchema('size', 'sugar') })
  await send(kafka, 'drinks', [{ value: Buffer.from([0, 0, 0, 0, first, 2]) }])
  await visitor.open('/topics/drinks?record=0:0')
  await visitor.button('Resend')
  await dialog.getByText(`matches schema ${first}`).waitFor()
  await dialog.getByLabel('Value', { exact: true }).fill('{"size":2}')
  await visitor.button('Produce')
  await dialog.getByText('at offset 1').waitFor()
  // The button was disabled during the request, so the focus has left the dialog.
  await page.keyboard.press('l')
  await page.keyboard.press('Escape')
  await dialog.waitFor({ state: 'detached' })
  assert.match(page.url(), /\?record=0:0$/)
  await visitor.button('Produce')
  await dialog.getByText(`matches schema ${last}`).waitFor()
}

async function deleteSchemasTopic(visitor: Visitor): Promise<void> {
  const { registry } = await call(visitor, 'cluster', {})
  await register(registry, 'any-value', { schema: '"string"' })
  await visitor.open('/topics?q=_schemas')
  await shows(visitor.page.getByRole('table'), /No topics match/)
  await visitor.open('/topics/_schemas')
  await choose(visitor, 'Delete topic')
  await shows(visitor.page.getByRole('dialog'), /You will lose all schemas/)
}

async function resetAllTopics(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  for (const topic of ['left', 'right']) {
    await create(kafka, topic, 2)
    await send(kafka, topic, numbered(2, 200))
  }
  await commit(kafka, 'both', 'left', { 0: 50 })
  await commit(kafka, 'both', 'right', { 0: 200, 1: 200 })
  await visitor.open('/groups?group=both')
  await shows(page.locator('.figures'), /^≥ 150 .* up to 200 more records/)
  await visitor.button('Reset offsets')
  const row = { Topic: 'right', Partition: '1', 'Current offset': '200', 'New offset': '0' }
  await showsRows(page.getByRole('dialog').getByRole('table'), { ...row, 'New lag': '200' })
  await auditFully(page)
  await visitor.button('Reset 4 partitions of 2 topics')
  await shows(page.locator('.figures'), /^800 /)
}
