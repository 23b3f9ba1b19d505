// The tours of the console: every view with known data, and the main actions.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { Kafka } from 'kafkajs'
import { ADMIN_CHECKS } from '../admin-checks.ts'
import { CHECKS } from '../checks.ts'
import { GROUP_CHECKS } from '../group-checks.ts'
import { call, commit, create, register, send } from '../scene.ts'
import type { Visitor } from '../visitor.ts'
import { audit, auditFully, auditStyles, localLinks, shows, switchThemes } from './audit.ts'
import { clusterTour } from './console-cluster.ts'
import { formsTour } from './console-forms.ts'
import { jobsTour } from './console-jobs.ts'
import { placesTour } from './console-places.ts'
import { AUTHORIZER, choose, drinkSchema, openConsole } from './console-setup.ts'
import { pressShortcuts } from './console-shortcuts.ts'
import { formsActOnce } from './forms.ts'
import { keepsPlaceInAnyWindow } from './places.ts'
import { showsRows } from './tables.ts'
import type { Setting, Tour } from './tour.ts'

export const CONSOLE_TOURS: Readonly<Record<string, Tour>> = {
  'console-views': viewsTour,
  'console-actions': actionsTour,
  'console-forms': formsTour,
  'console-jobs': jobsTour,
  'console-places': placesTour,
  'console-cluster': clusterTour,
}

const ORDERS = [
  { key: 'ann', value: '{"drink":"tea"}', headers: { source: 'web' } },
  { key: 'bob', value: '{"drink":"coffee"}' },
  { key: 'eve', value: '{"drink":"cocoa"}' },
].map((order) => ({ ...order, partition: 0 }))

/** Each entry of the navigation, and a part of its view's text. White space is reduced to a space. */
const NAVIGATION: Readonly<Record<string, RegExp>> = {
  Overview: /1 broker 1 topic 2 partitions .* billing Empty 2\b/,
  Map: /orders Topic · 2 partitions read by billing, written by shop/,
  Timeline: /Start recording/,
  Topics: /orders 2 3 /,
  Search: /all topics/,
  Groups: /billing No members 0 2 orders/,
  Schemas: /drinks-value Avro 2 3/,
  Clients: /Client ID .* shop .*127\.0\.0\.1/,
  Transactions: /No open transactions/,
  Access: /authorizer/,
  Nodes: /1 \S+:\d+ active epoch \d/,
}

/** The views that the navigation does not list. */
const DETAILS: Readonly<Record<string, RegExp>> = {
  '/topics/orders': /3 records · 2 partitions · \d+ B .* 0 2 eve \S+cocoa.* 0 1 bob .* 0 0 ann /,
  '/topics/orders?record=0:0': /"drink" ?: "tea".*Header source .*web/,
  '/topics/orders/log': /Partition 0 \d+ B node 1 \(leader\) 0 3 billing 1, lag 2 /,
  '/topics/orders/groups': /billing Empty 2\b/,
  '/topics/orders/clients': /shop .*billing/,
  '/topics/orders/settings': /retention\.ms/,
  '/groups?group=billing': /orders .*\b1 3 2\b/,
  '/schemas?subject=drinks-value': /Schema ID 3.*"size"/,
  '/nodes/1': /group\.initial\.rebalance\.delay\.ms ?file 0/,
}

/** A row of each view's table, by column heading. */
const ROWS: Readonly<Record<string, Record<string, string | RegExp>>> = {
  '/overview': { 'Groups with the most lag': 'billing', State: 'Empty', Lag: '2' },
  '/topics': { Name: 'orders', Partitions: '2', Records: '3', Size: /^\d+ B$/ },
  '/topics/orders': { Partition: '0', Offset: '1', Key: 'bob', Value: ORDERS[1]!.value },
  '/topics/orders/groups': { Group: 'billing', State: 'Empty', Lag: '2' },
  '/groups': { Group: 'billing', Status: 'No members', Members: '0', Lag: '2', Topics: 'orders' },
  '/groups?group=billing': { Partition: '0', 'Committed offset': '1', 'End offset': '3', Lag: '2' },
  '/schemas': { Subject: 'drinks-value', Type: 'Avro', Version: '2', 'Schema ID': '3' },
  '/clients': { 'Client ID': /^shop/, Host: /^127\.0\.0\.1/ },
  '/nodes': { Node: /^1/, Address: /:\d+$/ },
}

/** The checks of the `console` stage that wait only for lasting states and provoke no error. */
const ACTIONS = [
  'a topic is created, found, cloned with its records, emptied and deleted',
  'a record is produced, kept in the form, sent again, and a tombstone follows',
  'an open transaction says what it waits for, and is aborted',
  'admin: a user is made, gets the ACLs of a consumer, and loses both',
  'groups: a partition without an offset is named, in the lag and in a reset',
]

async function viewsTour(setting: Setting): Promise<void> {
  const { visitor, kafka } = await openConsole(setting, ['--schema-registry-port=0'])
  const { page } = visitor
  await page.getByText(/^echo hello/).waitFor()
  await auditStyles(page, 'src/addons/console/page', 'src/addons/ui')
  await addData(visitor, kafka)
  // The Clients view lists only open connections.
  const client = kafka.admin()
  await client.connect()
  await client.listTopics()

  const navigation = page.getByRole('navigation', { name: 'Console' }).getByRole('listitem')
  const titles = await navigation.allTextContents()
  assert.deepEqual(titles.join(' ').match(/[A-Z]\w+/g), Object.keys(NAVIGATION))
  for (const [title, content] of Object.entries(NAVIGATION)) {
    const link = navigation.getByRole('link', { name: title })
    await link.click()
    await link.and(page.locator('[aria-current=page]')).waitFor()
    await page.getByRole('heading', { level: 1, name: title }).waitFor()
    await auditView(visitor, content)
  }
  for (const [path, content] of Object.entries(DETAILS)) {
    await visitor.open(path)
    await auditView(visitor, content)
  }
  const nav = (await page.getByRole('navigation', { name: 'Console' }).boundingBox())!
  const main = (await page.getByRole('main').boundingBox())!
  assert.ok(nav.x + nav.width <= main.x, 'The navigation is not beside the view')

  await switchThemes(page)
  await search(visitor)
  await exportAndImport(visitor)
  await record(visitor, kafka)
  await send(kafka, 'keys', ORDERS)
  await pressShortcuts(visitor)
  await client.disconnect()
}

async function actionsTour(setting: Setting): Promise<void> {
  const { visitor, kafka, cluster } = await openConsole(setting, AUTHORIZER)
  const scene = { browser: setting.browser, kafka, cluster, url: visitor.url, start: undefined }
  const checks = { ...CHECKS, ...ADMIN_CHECKS, ...GROUP_CHECKS }
  setting.expectMissing('made-here-copy')
  for (const name of ACTIONS) {
    await checks[name]!(visitor, scene)
    await audit(visitor.page)
  }
}

async function addData(visitor: Visitor, kafka: Kafka): Promise<void> {
  await create(kafka, 'orders', 2)
  await send(kafka, 'orders', ORDERS)
  await commit(kafka, 'billing', 'orders', { 0: 1, 1: 0 })
  const { registry } = await call(visitor, 'cluster', {})
  // This makes the IDs of the next subject differ from its versions.
  await register(registry, 'names-value', { schema: '"string"' })
  for (const schema of [drinkSchema(), drinkSchema('size')]) {
    await register(registry, 'drinks-value', { schema })
  }
}

async function auditView({ page, url }: Visitor, content: RegExp): Promise<void> {
  await shows(page.getByRole('main'), content)
  const row = ROWS[page.url().slice(url.length)]
  if (row !== undefined) {
    const heading = page.getByRole('columnheader').or(page.locator('th'))
    const has = heading.filter({ hasText: Object.keys(row)[0]! })
    await showsRows(page.getByRole('table').filter({ has }).first(), row)
  }
  await auditFully(page)
  // The console serves its page at any path, so a request does not reveal a wrong link.
  const views = await page.locator('nav[aria-label=Console] li a').all()
  const paths = await Promise.all(views.map((link) => link.getAttribute('href')))
  for (const link of await localLinks(page)) {
    if (!link.startsWith(url)) continue
    const path = `/${new URL(link).pathname.split('/')[1]}`
    assert.ok(paths.includes(path), `The link to ${link} leads to no view`)
  }
  await formsActOnce(page)
  await keepsPlaceInAnyWindow(page)
}

async function search(visitor: Visitor): Promise<void> {
  const { page } = visitor
  await visitor.button('Keyboard shortcuts')
  await page.getByRole('dialog').getByText('Go to Topics').waitFor()
  await visitor.button('Close')
  await page.keyboard.press('Control+k')
  await page.getByRole('dialog').getByRole('combobox').fill('orde')
  await page.getByRole('option', { name: 'orders topic' }).click()
  for (const [query, key] of [
    ['coff', 'bob'],
    ["value.drink == 'tea'", 'ann'],
  ] as const) {
    await page.getByRole('searchbox', { name: /record/i }).fill(query)
    await visitor.button('Search')
    await shows(
      page.getByRole('table', { name: 'Records' }),
      new RegExp(`Value [^{]* ${key} \\S+$`),
    )
    await page.getByText('1 record found, 3 scanned').waitFor()
  }
  await visitor.open('/search')
  await page.getByRole('searchbox').fill('cocoa')
  await page.keyboard.press('Enter')
  await shows(page.getByRole('main'), /1 record found.* orders .*eve/)
}

async function exportAndImport(visitor: Visitor): Promise<void> {
  const { page } = visitor
  await visitor.open('/topics/orders')
  await choose(visitor, 'Export')
  await auditFully(page)
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('link', { name: 'Download' }).click(),
  ])
  const buffer = readFileSync(await download.path())
  await visitor.open('/topics/orders')
  await choose(visitor, 'Import')
  const file = { name: download.suggestedFilename(), mimeType: 'text/plain', buffer }
  await page.locator('input[type=file]').setInputFiles(file)
  await visitor.button('Import 3 records')
  await page.getByText('3 of 3 imported. Done.').waitFor()
  await visitor.open('/topics/orders')
  const values = ORDERS.flatMap(({ value }) => [value, value])
  assert.deepEqual((await visitor.column(4, 6)).toSorted(), values.toSorted())
}

async function record(visitor: Visitor, kafka: Kafka): Promise<void> {
  const { page } = visitor
  await visitor.open('/timeline')
  await visitor.button('Start recording')
  await page.getByText('Recording', { exact: true }).waitFor()
  await send(kafka, 'orders', [{ key: 'ann', value: 'lemonade' }])
  await page.locator('.row', { hasText: 'lemonade' }).click()
  await page.locator('.details').getByText('lemonade').waitFor()
  await auditFully(page)
}
