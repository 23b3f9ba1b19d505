// Submits every form of the console, and checks that it acts once and only on what its user saw.
import assert from 'node:assert/strict'
import type { Kafka } from 'kafkajs'
import type { Locator, Route } from 'playwright-core'
import { MUTATING_CALLS } from '../../../../src/addons/console/contract.ts'
import { call, commit, send } from '../scene.ts'
import type { Visitor } from '../visitor.ts'
import { auditOnPhone, shows } from './audit.ts'
import { AUTHORIZER, choose, chooseFile, drinkSchema, openConsole } from './console-setup.ts'
import {
  actsOnce,
  doubleClick,
  formsActOnce,
  loseNextResponse,
  submitsOnce,
  submitsOnceByKey,
} from './forms.ts'
import { showsRows } from './tables.ts'
import type { Setting } from './tour.ts'

/** Only scripts call `produce`, and `parseImport` changes nothing. */
const WITHOUT_FORM = ['produce', 'parseImport']
/** The calls that only add something, or that name exactly what they delete. They send no version. */
const UNVERSIONED = ['createTopic', 'copyRecords', 'write', 'sendBack', 'createAcls', 'deleteAcl']
/** The calls whose dialog shows their result. */
const STAYS_OPEN = ['write', 'sendBack']

const OUTDATED = 'an older version'

/** Double-clicks a dialog's button, which must make the API call `name` once. */
type Submit = (label: string, name: string) => Promise<void>

export async function formsTour(setting: Setting): Promise<void> {
  const options = [...AUTHORIZER, '--schema-registry-port=0']
  const { visitor, kafka } = await openConsole(setting, options)
  const submitted = new Set(WITHOUT_FORM)
  const submit: Submit = async (label, name) => {
    const dialog = visitor.page.getByRole('dialog')
    const button = dialog.getByRole('button', { name: label, exact: true })
    await button.waitFor()
    await auditOnPhone(visitor.page)
    await actsOnce(button)
    const url = new RegExp(`/api/${name}$`)
    if (!UNVERSIONED.includes(name)) await submitOutdated(button, url)
    await submitsOnce(button, url)
    if (!STAYS_OPEN.includes(name)) await dialog.waitFor({ state: 'detached' })
    submitted.add(name)
  }
  setting.expectMissing('"orders-copy"')
  setting.expectStatus(409, 'settings {"topic":"orders-copy"}')
  setting.expectMissing('"billing"')
  setting.expectStatus(409, 'registerSchema')
  setting.expectStatus(409, OUTDATED)
  await writeRecords(visitor, submit)
  await saveInBrowser(visitor)
  await changeTopic(visitor, submit)
  await changeClients(visitor, kafka, submit)
  await changeAccess(visitor, submit)
  await registerSchemas(visitor, submit)
  assert.deepEqual(submitted, MUTATING_CALLS, 'Submit the form of each call in this tour')
}

/** Submits a form as if it had been opened before another change, which the server must reject. */
async function submitOutdated(button: Locator, url: RegExp): Promise<void> {
  const page = button.page()
  let sent: { seen?: string } = {}
  const outdate = (route: Route) => {
    sent = route.request().postDataJSON()
    return route.fallback({ postData: { ...sent, seen: OUTDATED } })
  }
  await page.route(url, outdate)
  const [response] = await Promise.all([page.waitForResponse(url), button.click()])
  await page.unroute(url, outdate)
  assert.ok(sent.seen !== undefined, `The form of ${url} sends no version in \`seen\``)
  assert.equal(response.status(), 409, `${url} accepts an outdated version`)
  await shows(page.getByRole('dialog').getByRole('alert'), /has changed since this dialog/)
}

async function writeRecords(visitor: Visitor, submit: Submit): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  // The second click lands on the backdrop of the dialog that the first one has opened.
  const open = page.getByRole('button', { name: 'New topic' }).first()
  await doubleClick(open, () => dialog.waitFor())
  await dialog.getByLabel('Name', { exact: true }).fill('orders')
  await dialog.getByLabel('Partitions').fill('1')
  await submit('Create', 'createTopic')
  await page.getByRole('heading', { name: 'orders' }).waitFor()

  await visitor.button('Produce')
  await dialog.getByLabel('Value', { exact: true }).fill('tea')
  await submit('Produce', 'write')
  await dialog.getByText('at offset 0').waitFor()
  await submitsOnceByKey(dialog.getByLabel('Key', { exact: true }), /\/api\/write$/)
  await dialog.getByText('at offset 1').waitFor()
  await loseNextResponse(page, /\/api\/write$/)
  await visitor.button('Produce')
  await shows(dialog.getByRole('alert'), /The outcome is unknown/)
  await visitor.button('Close')

  await choose(visitor, 'Import')
  await chooseFile(visitor, 'orders.jsonl', '{"key":"ann","value":"coffee"}\n')
  await submit('Import 1 record', 'write')
  await dialog.getByText('1 of 1 imported. Done.').waitFor()
  await visitor.button('Close')
  assert.equal((await call(visitor, 'topic', { topic: 'orders' })).partitions[0].end, 4)
}

/** These forms send no request. Their second click must not open the record behind the dialog. */
async function saveInBrowser(visitor: Visitor): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  const submit = async (name: string) => {
    await auditOnPhone(page)
    await formsActOnce(page)
    const button = dialog.getByRole('button', { name, exact: true })
    await doubleClick(button, () => dialog.waitFor({ state: 'detached' }))
    assert.doesNotMatch(page.url(), /record=/)
  }
  await visitor.open('/topics/orders?q=tea')
  await visitor.button('Saved filters')
  await page.getByRole('menuitem', { name: 'Save this search' }).click()
  await dialog.getByLabel('Name').fill('teas')
  await submit('Save')
  await visitor.button(/^Decode/)
  await submit('Apply')
}

async function changeTopic(visitor: Visitor, submit: Submit): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  await choose(visitor, 'Clone topic')
  await dialog.getByLabel('Also copy the records').check()
  await submit('Create', 'copyRecords')
  await page.getByRole('heading', { name: 'orders-copy' }).waitFor()
  await choose(visitor, 'Add partitions')
  await dialog.getByLabel('Total partitions').fill('4')
  await submit('Add 3 partitions', 'addPartitions')
  await page.getByText('4 records · 4 partitions').waitFor()
  await page.getByRole('link', { name: 'Settings' }).click()
  await visitor.button('Edit retention.ms')
  await dialog.getByLabel('Value').fill('7200000')
  await submit('Save', 'changeSetting')
  await page.getByText('2 hours').first().waitFor()
  await choose(visitor, 'Delete all records')
  await submit('Delete all records', 'emptyTopic')
  await choose(visitor, 'Delete topic')
  await dialog.getByRole('textbox').fill('orders-copy')
  await submit('Delete topic', 'deleteTopic')
}

async function changeClients(visitor: Visitor, kafka: Kafka, submit: Submit): Promise<void> {
  const headers = { '__streams.errors.topic': 'orders', '__streams.errors.partition': '0' }
  await send(kafka, 'failed', [{ value: 'cocoa', headers }])
  await visitor.open('/topics/failed')
  await visitor.button(/^Send back/)
  await submit('Send 1 record', 'sendBack')

  await commit(kafka, 'billing', 'orders', { 0: 2 })
  await visitor.open('/groups?group=billing')
  await visitor.button('Reset offsets')
  await submit('Reset 1 partition of orders', 'reset')
  await visitor.button('Delete')
  await submit('Delete group', 'deleteGroup')

  const producer = kafka.producer({ transactionalId: 'payments', transactionTimeout: 900_000 })
  await producer.connect()
  await (await producer.transaction()).send({ topic: 'orders', messages: [{ value: 'open' }] })
  await visitor.open('/transactions')
  await visitor.button('Abort')
  await submit('Abort transaction', 'abortTransaction')
  await producer.disconnect()
}

async function changeAccess(visitor: Visitor, submit: Submit): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  await visitor.open('/access/users')
  await visitor.button('New user')
  await dialog.getByLabel('Name', { exact: true }).fill('alice')
  await dialog.getByLabel('Password').fill('secret')
  await submit('Create', 'setPassword')
  await visitor.button('Delete: alice')
  await submit('Delete user', 'deleteUser')
  await visitor.open('/access')
  await visitor.button('Add ACLs')
  await dialog.getByLabel('Principal').fill('alice')
  await dialog.getByLabel('Topic', { exact: true }).fill('orders')
  await dialog.getByLabel('Group').fill('billing')
  await submit('Add 3 ACLs', 'createAcls')
  await visitor.button('Delete: Allow User:alice: Read on group billing')
  await submit('Delete ACL', 'deleteAcl')
}

async function registerSchemas(visitor: Visitor, submit: Submit): Promise<void> {
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  const schema = dialog.getByLabel(/^Schema/)
  await visitor.open('/schemas')
  await Promise.all([page.waitForResponse(/subjects$/), visitor.button('New subject')])
  await dialog.getByLabel('Subject').fill('drinks-value')
  await schema.fill(drinkSchema('size'))
  // A click beside an edited form does not close it.
  await page.mouse.click(2, 2)
  await submit('Register', 'registerSchema')
  await page.getByRole('heading', { name: 'Schema ID 1' }).waitFor()

  await visitor.button('New version')
  const latest = await schema.inputValue()
  assert.deepEqual(JSON.parse(latest), JSON.parse(drinkSchema('size')))
  await visitor.button('Register')
  await shows(dialog.getByRole('alert'), /version 1 of drinks-value already has this schema/)
  await schema.fill(latest.replace('"int", "default": 1', '"string"'))
  await visitor.button('Register')
  await shows(dialog.getByRole('alert'), /not registered.*incompatible.*BACKWARD.*size/)
  await schema.fill(drinkSchema('size', 'sugar'))
  await visitor.button('Register')
  await page.getByRole('heading', { name: 'Schema ID 2' }).waitFor()
  await visitor.open('/schemas')
  await showsRows(page.getByRole('table'), { Subject: 'drinks-value', Version: '2' })
}
