// Checks the console's administration: multiple clusters, ACLs and users, settings and partitions,
// and groups sorted by lag.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import kafkajs from 'kafkajs'
import { until } from '../../support/until.ts'
import { call, type Check, commit, create, numbered, send, WAIT_MS } from './scene.ts'
import { startConsole, startWithConsole, Visitor } from './visitor.ts'

const { AclOperationTypes, AclPermissionTypes, AclResourceTypes, ResourcePatternTypes } = kafkajs
const { Kafka, logLevel } = kafkajs

export const ADMIN_CHECKS: Readonly<Record<string, Check>> = {
  'admin: several clusters, one of them read-only and one stopped': async (_, scene) => {
    const [other, stopped] = [await startWithConsole(), await startWithConsole()]
    await stopped.stop()
    const file = 'logs/console-prod.properties'
    writeFileSync(file, `bootstrap.servers=${other.bootstrap}\nsamsa.console.read.only=true\n`)
    const words = ['--cluster', `prod=${file}`, '--cluster', `gone=${stopped.bootstrap}`]
    const running = await startConsole(scene.cluster, words)
    try {
      const prod = new Kafka({ brokers: [other.bootstrap], logLevel: logLevel.NOTHING })
      await create(prod, 'only-in-prod', 1)
      await send(prod, 'only-in-prod', [{ value: 'of prod' }])
      await create(scene.kafka, 'only-in-default', 1)
      const visitor = await Visitor.arrive(scene.browser, running.url)
      const { page } = visitor
      await visitor.open('/topics?q=only-in')
      assert.equal(page.url(), `${running.url}/clusters/default/topics?q=only-in`)
      assert.deepEqual(await visitor.column(0), ['only-in-default'])
      await page.getByLabel('Cluster', { exact: true }).selectOption('prod')
      await page.getByRole('link', { name: 'only-in-prod' }).click()
      await page.getByText('read-only').waitFor()
      await page.getByRole('searchbox').fill('prod')
      await visitor.button('Search')
      await page.getByText('1 record found, 1 scanned').waitFor()
      await page.reload()
      assert.deepEqual(await visitor.column(4), ['of prod'])
      const links = await page
        .locator('a')
        .evaluateAll((all) => all.map((a) => a.getAttribute('href')))
      assert.deepEqual(
        links.filter((link) => !link!.startsWith('/clusters/prod/')),
        [],
      )
      assert.deepEqual(visitor.problems, [])
      const at = (name: string) => ({ ...scene, url: `${running.url}/clusters/${name}` })
      await assert.rejects(call(at('prod'), 'deleteTopic', { topic: 'only-in-prod' }), /read-only/)
      await assert.rejects(
        call(at(other.bootstrap), 'topics', {}),
        /not started with a cluster of this name/,
      )
      const exported = await fetch(`${at('prod').url}/export?topic=only-in-prod`)
      assert.match(await exported.text(), /"value":"of prod"/)
      await page.getByLabel('Cluster', { exact: true }).selectOption('gone')
      await page.getByText('No broker is reachable').first().waitFor()
      await page.getByLabel('Cluster', { exact: true }).selectOption('default')
      await page.getByRole('button', { name: 'New topic' }).waitFor()
      await visitor.leave()
    } finally {
      await Promise.all([running.stop(), other.stop()])
    }
  },

  'admin: a user is made, gets the ACLs of a consumer, and loses both': async (visitor, scene) => {
    const { page } = visitor
    await page.getByRole('link', { name: 'Access' }).click()
    await page.getByRole('link', { name: 'Users' }).click()
    await visitor.button('New user')
    await page.getByLabel('Name', { exact: true }).fill('<b>alice')
    await page.getByRole('dialog').getByLabel('Password').fill('secret')
    await visitor.button('Create')
    await page.getByRole('row', { name: /<b>alice SCRAM-SHA-256, SCRAM-SHA-512/ }).waitFor()
    await page.getByRole('table').getByRole('link', { name: 'ACLs' }).click()
    await visitor.button('Add ACLs')
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Principal').fill('<b>alice')
    await dialog.getByLabel('Topic', { exact: true }).fill('shop-*')
    await dialog.getByLabel('Group').fill('billing')
    await visitor.button('Add 3 ACLs')
    await dialog.waitFor({ state: 'detached' })
    await visitor.button('Delete: Allow User:<b>alice: Read on group billing')
    await visitor.button('Delete ACL')
    await until('two ACLs', WAIT_MS, async () => (await page.locator('tbody tr').count()) === 2)
    const admin = scene.kafka.admin()
    await admin.connect()
    const { resources } = await admin.describeAcls({
      resourceType: AclResourceTypes.ANY,
      resourcePatternType: ResourcePatternTypes.ANY,
      operation: AclOperationTypes.READ,
      permissionType: AclPermissionTypes.ALLOW,
    })
    await admin.disconnect()
    assert.deepEqual(
      resources.map((each) => [
        each.resourceName,
        each.resourcePatternType,
        each.acls[0]!.principal,
      ]),
      [['shop-', ResourcePatternTypes.PREFIXED, 'User:<b>alice']],
    )
    await page.getByRole('link', { name: 'Users' }).click()
    await visitor.button('Delete: <b>alice')
    await visitor.button('Delete user')
    await page.getByText('No SCRAM users yet').waitFor()
  },

  'admin: a new topic takes any setting, and more partitions later': async (visitor, scene) => {
    const { page } = visitor
    await visitor.button('New topic')
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('tuned')
    await page.getByLabel('Partitions').fill('2')
    await visitor.button('+ Setting')
    const row = page.getByRole('group', { name: 'Setting 1' })
    await row.getByLabel('Setting').fill('segment.mss')
    await row.getByLabel('Value').fill('3600000')
    await visitor.button('Create')
    await page.getByRole('alert').getByText('segment.mss').waitFor()
    await row.getByLabel('Setting').fill('segment.ms')
    await row.getByText('1 hour').waitFor()
    await visitor.button('Create')
    await page.getByText('2 partitions').waitFor()
    await visitor.button('More')
    await page.getByRole('menuitem', { name: 'Add partitions' }).click()
    await page.getByLabel('Total partitions').fill('5')
    await visitor.button('Add 3 partitions')
    await page.getByText('5 partitions').waitFor()
    const { settings } = await call(scene, 'topic', { topic: 'tuned' })
    assert.deepEqual(settings, { 'segment.ms': '3600000' })
    // The live view follows the new partitions too.
    await send(scene.kafka, 'tuned', [{ partition: 4, value: 'in a new one' }])
    assert.deepEqual(await visitor.column(4), ['in a new one'])
  },

  'admin: a record is sent again to another topic': async (visitor, scene) => {
    await create(scene.kafka, 'dead-letters', 3)
    await create(scene.kafka, 'second-try', 1)
    const value = Buffer.from([0xff, 0, 1])
    await send(scene.kafka, 'dead-letters', [
      { partition: 2, key: 'k', value, headers: { why: 'x' } },
    ])
    const { page } = visitor
    await visitor.open('/topics/dead-letters?record=2:0')
    await visitor.button('Resend')
    await page.getByLabel('Target topic').fill('second-tri')
    await visitor.button('Produce')
    await page.getByRole('alert').getByText('UNKNOWN_TOPIC_OR_PARTITION').waitFor()
    await page.getByLabel('Target topic').fill('second-try')
    await visitor.button('Produce')
    await page.getByRole('link', { name: 'partition 0 at offset 0' }).click()
    await page.getByRole('heading', { name: /second-try/ }).waitFor()
    const sent = await call(scene, 'record', { topic: 'second-try', partition: 0, offset: 0 })
    assert.deepEqual(
      [sent.key, sent.value, sent.headers],
      [{ text: 'k' }, { base64: value.toString('base64') }, [['why', { text: 'x' }]]],
    )
  },

  'admin: groups are sorted by lag, and one behind a transaction says so': async (
    visitor,
    scene,
  ) => {
    const { kafka } = scene
    await create(kafka, 'lagging', 1)
    await send(kafka, 'lagging', numbered(1, 100))
    const offsets = { 'lagging-a': 90, 'lagging-b': 5, 'lagging-c': 100 }
    for (const [group, at] of Object.entries(offsets))
      await commit(kafka, group, 'lagging', { 0: at })
    const { page } = visitor
    await visitor.open('/groups?q=lagging-')
    await page.getByRole('link', { name: /^Lag/ }).click()
    await until(
      'the largest lag first',
      WAIT_MS,
      async () => `${await visitor.column(3, 3)}` === '95,10,0',
    )
    const slow = {
      transactionalId: 'slow-payer',
      maxInFlightRequests: 1,
      transactionTimeout: 600_000,
    }
    const producer = kafka.producer(slow)
    await producer.connect()
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'lagging', messages: [{ value: 'open' }] })
    await page
      .getByRole('row', { name: /lagging-c open transaction/ })
      .getByRole('link')
      .click()
    await page.getByText('blocked at 100').waitFor()
    await page.getByRole('link', { name: 'the transaction of slow-payer' }).waitFor()
    await transaction.commit()
    await page.getByText('This group is blocked by').waitFor({ state: 'detached' })
    await producer.disconnect()
  },

  'admin: a search gets a name, and is there at the next visit': async (visitor, scene) => {
    await create(scene.kafka, 'named', 1)
    await send(scene.kafka, 'named', [{ value: '{"n":1}' }, { value: '{"n":200}' }])
    const { page } = visitor
    await visitor.open('/topics/named?q=value.n > 100')
    await visitor.button('Saved filters')
    await page.getByRole('menuitem', { name: 'Save this search' }).click()
    await page.getByLabel('Name', { exact: true }).fill('Large ones')
    await visitor.button('Save')
    await visitor.open('/topics/named')
    await visitor.button('Saved filters')
    await page.getByRole('menuitem', { name: 'Large ones' }).click()
    await page.getByText('1 record found, 2 scanned').waitFor()
    await visitor.button('Saved filters')
    await page.getByRole('menuitem', { name: 'Delete' }).click()
    await visitor.open('/topics/named')
    await visitor.column(4, 2)
    assert.equal(await page.getByRole('button', { name: 'Saved filters' }).count(), 0)
  },
}
