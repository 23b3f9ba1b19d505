// Checks common tasks in the console, against Samsa or Apache Kafka. Each check gets a new browser
// context, and fails by throwing an error that describes what it saw.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { Kafka, logLevel } from 'kafkajs'
import { until } from '../../support/until.ts'
import { type Check, create, send, WAIT_MS } from './scene.ts'
import { startConsole, Visitor } from './visitor.ts'
import { classPath, TOOLS_VERSION } from '../apache-kafka/libs.ts'
import { programOutput, startProgram } from '../../support/program.ts'
import { pythonOf } from '../real-clients/matrix/clients/python.ts'
import { JVM } from '../real-clients/toolbox.ts'

const SCRIPT = '<img src=x onerror=alert(1)><script>alert(2)</script>'
/**
 * Transactions need at most one request in flight. The timeout is raised because a check can take
 * longer than the default on a busy machine.
 */
const ONE_BY_ONE = { maxInFlightRequests: 1, transactionTimeout: 600_000 }
const CONSOLE_CONSUMER = 'org.apache.kafka.tools.consumer.ConsoleConsumer'
const RDKAFKA = `
import sys, confluent_kafka
consumer = confluent_kafka.Consumer(
    {'bootstrap.servers': sys.argv[1], 'client.id': 'rdkafka-consumer', 'group.id': 'rdkafka'})
consumer.subscribe(['measured'])
while True:
    consumer.poll(1)
`

export const CHECKS: Readonly<Record<string, Check>> = {
  'a newcomer sees, searches and sends a record and resets a group, with nothing read before':
    async (visitor, scene) => {
      const own = await scene.start?.()
      const at = own === undefined ? visitor : await Visitor.arrive(scene.browser, own.url)
      const { host, port } = scene.cluster.bootstrap
      const bootstrap = own?.bootstrap ?? `${host}:${port}`
      const { page } = at
      // The console of an empty broker suggests a command, which must work unchanged.
      const command =
        own === undefined
          ? `echo hello | bin/samsa produce greetings -b ${bootstrap}`
          : await page.getByText(/^echo hello/).textContent()
      execFileSync('sh', ['-c', command!], { stdio: 'ignore' })
      await page.getByRole('link', { name: 'greetings' }).click()
      assert.deepEqual(await at.column(4), ['hello'])
      await page.getByRole('searchbox').fill('ell')
      await at.button('Search')
      await page.getByText('1 record found, 1 scanned').waitFor()
      await page.getByRole('searchbox').fill('')
      await at.button('Produce')
      await page.getByRole('textbox', { name: 'Value', exact: true }).fill('from the page')
      await at.button('Produce')
      await page.getByText('Produced to partition 0 at offset 1').waitFor()
      await page.getByRole('dialog').getByRole('button', { name: 'Close' }).last().click()
      assert.deepEqual(await at.column(4, 2), ['from the page', 'hello'])
      assert.deepEqual(await at.column(1, 2), ['0', '0'])
      assert.deepEqual(await at.column(2, 2), ['1', '0'])
      const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING })
      await readAll(kafka, 'greeters', 'greetings', 2)
      await page.getByRole('link', { name: 'Groups' }).first().click()
      await page.getByRole('link', { name: 'greeters' }).click()
      await at.button('Reset offsets')
      await at.button('Reset 1 partition of greetings')
      await page.getByRole('dialog').waitFor({ state: 'detached' })
      await until('a lag of 2', WAIT_MS, async () => {
        return ((await page.locator('.figures').textContent()) ?? '').startsWith('2')
      })
      assert.deepEqual(at.problems, [])
      await own?.stop()
    },

  'a topic is created, found, cloned with its records, emptied and deleted': async (
    visitor,
    scene,
  ) => {
    const { page } = visitor
    await visitor.open('/topics')
    await visitor.button('New topic')
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('made-here')
    await page.getByRole('spinbutton', { name: 'Partitions' }).fill('3')
    await visitor.button('Create')
    await page.getByText('No records to show').waitFor()
    await send(
      scene.kafka,
      'made-here',
      Array.from({ length: 30 }, (_, n) => ({ key: `${n}`, value: `value ${n}` })),
    )
    await visitor.button('More')
    await page.getByRole('menuitem', { name: 'Clone topic' }).click()
    await page.getByLabel('Also copy the records').check()
    await visitor.button('Create')
    await page.getByRole('heading', { name: 'made-here-copy' }).waitFor()
    assert.equal((await visitor.column(4, 30)).length, 30)
    await visitor.open('/topics')
    await page.getByLabel('Filter by name').fill('made-h')
    await until('records of both', WAIT_MS, async () => {
      return `${await visitor.column(2, 2)}` === '30,30'
    })
    assert.deepEqual(await visitor.column(1, 2), ['3', '3'])
    await page.getByRole('link', { name: 'made-here-copy' }).click()
    await visitor.button('More')
    await page.getByRole('menuitem', { name: 'Delete all records' }).click()
    await visitor.button('Delete all records')
    await page.getByText('No records to show').waitFor()
    await visitor.button('More')
    await page.getByRole('menuitem', { name: 'Delete topic' }).click()
    await page.getByRole('dialog').getByRole('textbox').fill('made-here-copy')
    await visitor.button('Delete topic')
    await page.getByRole('heading', { name: 'Topics' }).waitFor()
    await until('the topic is gone', WAIT_MS, async () => {
      return (await page.getByRole('link', { name: 'made-here-copy' }).count()) === 0
    })
  },

  'records are listed newest first over all partitions, and from any place': async (
    visitor,
    scene,
  ) => {
    await create(scene.kafka, 'places', 3)
    const messages = Array.from({ length: 200 }, (_, n) => {
      return { partition: n % 3, value: `n ${n}`, timestamp: String(1_700_000_000_000 + 1000 * n) }
    })
    await send(scene.kafka, 'places', messages)
    const first = async (query: string): Promise<string[]> => {
      await visitor.open(`/topics/places?${query}`)
      return (await visitor.column(4, 5)).slice(0, 5)
    }
    const names = (...numbers: number[]): string[] => numbers.map((n) => `n ${n}`)
    assert.deepEqual(await first(''), names(199, 198, 197, 196, 195))
    assert.deepEqual(await first('from=oldest'), names(0, 1, 2, 3, 4))
    assert.deepEqual(await first('partition=1'), names(199, 196, 193, 190, 187))
    assert.deepEqual(await first('from=offset:10&partition=2'), names(32, 35, 38, 41, 44))
    const time = new Date(1_700_000_100_000).toISOString()
    assert.deepEqual(await first(`from=time:${time}`), names(100, 101, 102, 103, 104))
    await visitor.open('/topics/places')
    await visitor.column(4, 5)
    // Keep scrolling until the oldest record has loaded.
    await until('the oldest record', WAIT_MS, async () => {
      await visitor.page.locator('.rows').evaluate((list) => list.scrollTo(0, list.scrollHeight))
      return (await visitor.column(4)).at(-1) === 'n 0'
    })
    await visitor.page.getByText('No more records').waitFor()
  },

  'a burst appears whole, and on top, while the page is open': async (visitor, scene) => {
    await create(scene.kafka, 'burst', 2)
    await visitor.open('/topics/burst')
    await visitor.page.getByText('No records to show').waitFor()
    const messages = Array.from({ length: 300 }, (_, n) => ({ partition: n % 2, value: `b ${n}` }))
    await send(scene.kafka, 'burst', messages)
    const list = visitor.page.getByRole('table', { name: 'Records' })
    await until(
      '300 rows',
      WAIT_MS,
      async () => (await list.getAttribute('aria-rowcount')) === '301',
    )
    await send(scene.kafka, 'burst', [{ value: 'the last' }])
    await until('the last on top', WAIT_MS, async () => (await visitor.column(4))[0] === 'the last')
  },

  'a search finds the same each time, by text and by expression': async (visitor, scene) => {
    await create(scene.kafka, 'search', 3)
    const messages = Array.from({ length: 5000 }, (_, n) => {
      return { key: `k${n % 10}`, value: JSON.stringify({ n, name: `Nr-${n}` }) }
    })
    await send(scene.kafka, 'search', messages)
    await visitor.open('/topics/search')
    const field = visitor.page.getByRole('searchbox')
    for (let turn = 0; turn < 3; turn++) {
      await field.fill('nr-4711')
      await field.press('Enter')
      await visitor.page.getByText('1 record found, 5,000 scanned').waitFor()
      assert.deepEqual(await visitor.column(4), ['{"n":4711,"name":"Nr-4711"}'])
      await field.fill("value.n >= 4990 && key.startsWith('k3')")
      await field.press('Enter')
      await visitor.page.getByText('1 record found, 5,000 scanned').waitFor()
      await until('record 4993', WAIT_MS, async () =>
        (await visitor.column(4))[0]!.includes('4993'),
      )
    }
    await field.fill('value.nn > 3')
    await field.press('Enter')
    await visitor.page.getByText('No record has the field value.nn.').waitFor()
    await field.fill('n > 3 &&')
    await visitor.page.getByTitle('Switch between text and expression search').click()
    await visitor.page.getByText('Invalid expression at the end').waitFor()
  },

  'a record is produced, kept in the form, sent again, and a tombstone follows': async (
    visitor,
    scene,
  ) => {
    await create(scene.kafka, 'made', 2)
    const { page } = visitor
    await visitor.open('/topics/made')
    await page.getByText('No records to show').waitFor()
    // The button and its shortcut exist once the page knows that the cluster is not read-only.
    await page.getByRole('button', { name: 'Produce', exact: true }).waitFor()
    await page.keyboard.press('p')
    await page.getByRole('textbox', { name: 'Key' }).fill('a key')
    await page.getByRole('textbox', { name: 'Value', exact: true }).fill('{"made": "here"}')
    await visitor.button('+ Header')
    await page.getByLabel('Header name').fill('from')
    await page.getByLabel('Header value').fill('the console')
    await visitor.button('Produce')
    await page.getByText('Produced to').waitFor()
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).last().click()
    assert.deepEqual(await visitor.column(3), ['a key'])
    await page.locator('.rows [role=rowgroup] [role=row]').first().click()
    await page.getByText('Header from').waitFor()
    await visitor.button('Resend')
    assert.equal(
      await page.getByRole('textbox', { name: 'Value', exact: true }).inputValue(),
      '{"made": "here"}',
    )
    await page.getByLabel('Tombstone').check()
    await page.getByRole('dialog').getByRole('button', { name: 'Produce' }).click()
    await page.getByText('Produced to').waitFor()
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).last().click()
    await visitor.open('/topics/made')
    await until('a tombstone', WAIT_MS, async () => (await visitor.column(4, 2))[0] === 'tombstone')
    assert.deepEqual(await visitor.column(3, 2), ['a key', 'a key'])
  },

  'what is exported is imported as the same records': async (visitor, scene) => {
    await create(scene.kafka, 'out', 2)
    const values = ['plain', '=1+1', 'two\nlines', '"quoted", and a comma', 'ünï', '{"a":1}']
    await send(scene.kafka, 'out', [
      ...values.map((value, n) => ({ key: `${n}`, value, headers: { h: `${n}` } })),
      { key: 'bytes', value: Buffer.from([0, 255, 1]) },
      { key: 'gone', value: null },
    ])
    for (const [label, topic] of [
      ['JSON Lines', 'in-json'],
      ['CSV, for spreadsheets', 'in-csv'],
    ] as const) {
      await create(scene.kafka, topic, 2)
      await visitor.open('/topics/out')
      await visitor.button('More')
      await visitor.page.getByRole('menuitem', { name: 'Export' }).click()
      await visitor.page.getByLabel(label).check()
      const [download] = await Promise.all([
        visitor.page.waitForEvent('download'),
        visitor.page.getByRole('link', { name: 'Download' }).click(),
      ])
      const file = await download.path()
      const name = download.suggestedFilename()
      await visitor.open(`/topics/${topic}`)
      await visitor.button('More')
      await visitor.page.getByRole('menuitem', { name: 'Import' }).click()
      const buffer = readFileSync(file)
      assert.equal(buffer.toString().startsWith('\uFEFF'), topic === 'in-csv')
      const input = visitor.page.locator('input[type=file]')
      await input.setInputFiles({ name, mimeType: 'text/plain', buffer })
      await visitor.button('Import 8 records')
      await visitor.page.getByText('8 of 8 imported. Done.').waitFor()
      assert.deepEqual(await recordsOf(scene.kafka, topic), await recordsOf(scene.kafka, 'out'))
    }
  },

  'text of records stays text, and 10 MB open': async (visitor, scene) => {
    await create(scene.kafka, 'hostile', 1)
    const admin = scene.kafka.admin()
    await admin.connect()
    await admin.alterConfigs({
      validateOnly: false,
      resources: [
        {
          type: 2,
          name: 'hostile',
          configEntries: [{ name: 'max.message.bytes', value: '20000000' }],
        },
      ],
    })
    await admin.disconnect()
    const rows = Array.from({ length: 100_000 }, (_, i) => ({ i, text: 'x'.repeat(80) }))
    await send(scene.kafka, 'hostile', [{ key: 'large', value: JSON.stringify({ rows }) }])
    await send(scene.kafka, 'hostile', [
      { key: SCRIPT, value: SCRIPT, headers: { [SCRIPT]: SCRIPT } },
    ])
    await visitor.open('/topics/hostile')
    assert.equal((await visitor.column(4, 2))[0], SCRIPT)
    await visitor.page.locator('.rows [role=rowgroup] [role=row]').first().click()
    await visitor.page.getByText(`Header ${SCRIPT}`).waitFor()
    await visitor.page.locator('.rows [role=rowgroup] [role=row]').nth(1).click()
    await visitor.page.getByText('100,000 items').waitFor()
    assert.equal(await visitor.page.locator('main img, main script').count(), 0)
  },

  'a group shows its lag; it is reset when its consumer is gone, as the preview says': async (
    visitor,
    scene,
  ) => {
    const group = `readers ${SCRIPT}`
    await create(scene.kafka, 'read', 2)
    const messages = Array.from({ length: 40 }, (_, n) => ({ partition: n % 2, value: `${n}` }))
    await send(scene.kafka, 'read', messages)
    const consumer = scene.kafka.consumer({ groupId: group })
    await consumer.connect()
    await consumer.subscribe({ topic: 'read', fromBeginning: true })
    let seen = 0
    await consumer.run({
      eachMessage: async () => {
        seen++
      },
    })
    await until('all are read', WAIT_MS, async () => seen === 40)
    const { page } = visitor
    await visitor.open('/groups')
    await page.getByRole('link', { name: group }).click()
    await page.getByText('1 member').waitFor()
    await visitor.button('Reset offsets')
    await page.getByText('has active members').waitFor()
    await visitor.button('Cancel')
    await consumer.disconnect()
    await page.getByText('Empty').waitFor()
    await visitor.button('Reset offsets')
    await page.getByLabel('Reset to').selectOption('shift')
    await page.getByLabel('Offsets to shift by (a negative number moves back)').fill('-5')
    await page.getByText('Reset 2 partitions').click()
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    const admin = scene.kafka.admin()
    await admin.connect()
    const [offsets] = await admin.fetchOffsets({ groupId: group, topics: ['read'] })
    await admin.disconnect()
    assert.deepEqual(offsets!.partitions.map(({ offset }) => offset).toSorted(), ['15', '15'])
    await until('a lag of 10', WAIT_MS, async () => {
      return ((await page.locator('.figures').textContent()) ?? '').startsWith('10')
    })
    await visitor.button('Delete')
    await visitor.button('Delete group')
    await page.getByRole('heading', { name: 'Groups' }).waitFor()
  },

  'addresses can be shared, and back goes back': async (visitor, scene) => {
    await create(scene.kafka, 'shared', 1)
    await send(scene.kafka, 'shared', [{ value: 'first' }, { value: 'second' }])
    const { page } = visitor
    await visitor.open('/topics')
    await page.getByLabel('Filter by name').fill('shared')
    await page.getByLabel('Filter by name').press('Enter')
    await visitor.column(4, 2)
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('ArrowDown')
    const panel = page.getByRole('complementary', { name: 'Record' })
    await panel.getByText('first').waitFor()
    const other = await Visitor.arrive(scene.browser, scene.url)
    await other.page.goto(page.url())
    await other.page.getByRole('complementary', { name: 'Record' }).getByText('first').waitFor()
    await other.leave()
    await page.goBack()
    await panel.waitFor({ state: 'detached' })
    await page.goBack()
    await page.getByRole('heading', { name: 'Topics' }).waitFor()
    assert.equal(await page.getByLabel('Filter by name').inputValue(), 'shared')
  },

  'with --read-only nothing can be changed, and other sites are refused': async (_, scene) => {
    const own = await startConsole(scene.cluster, ['--read-only'])
    const visitor = await Visitor.arrive(scene.browser, own.url)
    await visitor.page.getByText('read-only').waitFor()
    assert.equal(await visitor.page.getByRole('button', { name: 'New topic' }).count(), 0)
    const post = (headers: Record<string, string>) => {
      return fetch(`${own.url}/api/deleteTopic`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...headers },
        body: '{"topic":"shared"}',
      })
    }
    assert.match(await (await post({})).text(), /--read-only/)
    const stranger = await post({ origin: 'http://other.example' })
    assert.match(await stranger.text(), /requests from other websites are not allowed/)
    await visitor.leave()
    await own.stop()
  },

  'who is connected and what was refused is shown, or why it cannot be': async (visitor, scene) => {
    const { page } = visitor
    await visitor.open('/clients')
    await page.getByText('protocol does not report connected clients').waitFor()
    if (scene.start === undefined) return
    const own = await scene.start()
    const at = await Visitor.arrive(scene.browser, own.url)
    const name = `app ${SCRIPT}`
    const kafka = new Kafka({ clientId: name, brokers: [own.bootstrap], logLevel: 0 })
    const admin = kafka.admin()
    await admin.connect()
    const topics = [{ topic: 'three', replicationFactor: 3 }]
    await admin.createTopics({ topics }).catch(() => undefined)
    await admin.createTopics({ topics: [{ topic: 'one' }] })
    await at.open('/clients')
    await at.page.getByText('INVALID_REPLICATION_FACTOR').waitFor()
    await at.page.getByText('Each replica needs its own broker').waitFor()
    await at.page.getByRole('link', { name }).click()
    await at.page.getByRole('cell', { name: 'CreateTopics', exact: true }).waitFor()
    assert.deepEqual(at.problems, [])
    assert.match(await (await fetch(`${own.url}/metrics`)).text(), /^kafka_log_log_size\{.*"one"/m)
    await admin.disconnect()
    await at.leave()
    await own.stop()
  },

  'what Java clients and librdkafka measure themselves is shown': async (_, scene) => {
    // Apache Kafka accepts client metrics only with a plugin, and has no API to read them back.
    if (scene.start === undefined) return
    const own = await scene.start()
    const subscription = ['--alter', '--name', 'all', '--metrics', '*', '--interval', '10000']
    const server = ['--bootstrap-server', own.bootstrap]
    await programOutput('bin/kafka-client-metrics.sh', [...server, ...subscription])
    const logFile = 'logs/console-pushed.log'
    const options = ['--bootstrap-server', own.bootstrap, '--topic', 'measured']
    const java = startProgram(
      'java',
      [...JVM, '-cp', classPath(TOOLS_VERSION), CONSOLE_CONSUMER, ...options],
      { logFile },
    )
    const rdkafka = startProgram(pythonOf('confluent-kafka'), ['-c', RDKAFKA, own.bootstrap], {
      logFile,
    })
    const at = await Visitor.arrive(scene.browser, own.url)
    await at.open('/clients')
    for (const name of ['console-consumer', 'rdkafka-consumer']) {
      await at.page.getByRole('link', { name }).click()
      // A client first pushes metrics 5 to 15 seconds after it has fetched its subscription.
      await at.page.getByText('metrics reported by the client').click()
      await at.page.getByText('consumer.connection.creation.total').waitFor()
    }
    assert.deepEqual(at.problems, [])
    await at.leave()
    await Promise.all([java.stop(), rdkafka.stop()])
    await own.stop()
  },

  'an open transaction says what it waits for, and is aborted': async (visitor, scene) => {
    await create(scene.kafka, 'paid', 1)
    const transactionalId = `payments ${SCRIPT}`
    const producer = scene.kafka.producer({ transactionalId, ...ONE_BY_ONE })
    await producer.connect()
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'paid', messages: [{ value: 'open' }] })
    const { page } = visitor
    await visitor.open('/transactions')
    await page.getByText(transactionalId).waitFor()
    await page.getByText('The producer has not committed or aborted yet').waitFor()
    await page.getByText('blocks consumers at offset 0').waitFor()
    await visitor.button('Abort')
    await visitor.button('Abort transaction')
    await page.getByText('No open transactions.').waitFor()
    await producer.disconnect().catch(() => undefined)
  },

  'nodes say what they lead; a setting is changed in place and refused with a sentence': async (
    visitor,
  ) => {
    const { page } = visitor
    await visitor.open('/nodes')
    await page.getByText('active', { exact: true }).waitFor()
    await page.getByRole('link', { name: 'Settings' }).click()
    await page.getByRole('searchbox').fill('log.cleaner.threads')
    await visitor.button('Edit log.cleaner.threads')
    const value = page.getByRole('textbox', { name: 'Value' })
    await value.fill('many')
    await visitor.button('Save')
    await page.getByText('Could not change log.cleaner.threads').waitFor()
    await value.fill('2')
    await visitor.button('Save')
    const mark = page.getByText('all nodes', { exact: true })
    await mark.waitFor()
    await visitor.button('Edit log.cleaner.threads')
    await visitor.button(/^Reset to/)
    await until('the default', WAIT_MS, async () => (await mark.count()) === 0)
  },

  'axe finds nothing serious in any view, light and dark': async (_, scene) => {
    await create(scene.kafka, 'seen', 1)
    await send(scene.kafka, 'seen', [{ key: 'a', value: '{"n": 1}' }, { value: 'text' }])
    const admin = scene.kafka.admin()
    await admin.connect()
    const partitions = [{ partition: 0, offset: '1' }]
    await admin.setOffsets({ groupId: 'seen-by', topic: 'seen', partitions })
    await admin.disconnect()
    const found: string[] = []
    for (const colorScheme of ['light', 'dark'] as const) {
      const visitor = await Visitor.arrive(scene.browser, scene.url, { colorScheme })
      for (const path of VIEWS) {
        await visitor.open(path)
        await visitor.page
          .locator('.row, td, .partition-log, .setting, .empty, .metric')
          .first()
          .waitFor()
        const serious = await seriousFaults(visitor)
        found.push(...serious.map((each) => `${colorScheme} ${path} ${each}`))
      }
      for (const [path, button] of DIALOGS) {
        await visitor.open(path)
        await visitor.button(button)
        await visitor.page.getByRole('dialog').or(visitor.page.getByRole('menu')).waitFor()
        const serious = await seriousFaults(visitor)
        found.push(...serious.map((each) => `${colorScheme} ${path} ${button}: ${each}`))
      }
      await visitor.leave()
    }
    assert.deepEqual(found, [])
  },

  'names that are markup stay text wherever they appear, and axe finds nothing serious there':
    async (visitor, scene) => {
      const own = await scene.start?.()
      const { host, port } = scene.cluster.bootstrap
      const brokers = [own?.bootstrap ?? `${host}:${port}`]
      const kafka = new Kafka({ clientId: SCRIPT, brokers, logLevel: logLevel.NOTHING })
      await create(kafka, 'marked', 1)
      const admin = kafka.admin({ retry: { retries: 0 } })
      await admin.connect()
      await admin.createTopics({ topics: [{ topic: SCRIPT }] }).catch(() => undefined)
      await admin.disconnect()
      const consumer = kafka.consumer({ groupId: SCRIPT })
      await consumer.connect()
      await consumer.subscribe({ topic: 'marked' })
      await consumer.run({ eachMessage: async () => undefined })
      const transactionalId = SCRIPT
      const producer = kafka.producer({ transactionalId, ...ONE_BY_ONE })
      await producer.connect()
      const transaction = await producer.transaction()
      const messages = [{ key: SCRIPT, value: SCRIPT, headers: { [SCRIPT]: SCRIPT } }]
      await transaction.send({ topic: 'marked', messages })
      const at = own === undefined ? visitor : await Visitor.arrive(scene.browser, own.url)
      const group = encodeURIComponent(SCRIPT)
      const pages = [
        `/groups?group=${group}`,
        '/groups',
        '/transactions',
        '/topics/marked?record=0:0',
        `/topics/marked?q=${group}`,
        // Only a broker's built-in console lists clients.
        ...(own === undefined ? [] : ['/clients?usual=yes']),
      ]
      for (const path of pages) {
        await at.open(path)
        await at.page.getByText(SCRIPT).first().waitFor()
        const made = await at.page.locator('main img, main script').count()
        assert.deepEqual([path, made, await seriousFaults(at)], [path, 0, []])
      }
      assert.deepEqual(at.problems, [])
      await transaction.abort()
      await Promise.all([consumer.disconnect(), producer.disconnect()])
      await own?.stop()
    },
}

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core'), 'utf8')

/** Returns the serious and critical accessibility violations that axe finds in the current page. */
export async function seriousFaults({ page }: Pick<Visitor, 'page'>): Promise<string[]> {
  await page.evaluate(AXE)
  return page.evaluate(async () => {
    const { axe } = globalThis as unknown as { axe: { run(): Promise<AxeResult> } }
    const { violations } = await axe.run()
    return violations
      .filter(({ impact }) => impact === 'serious' || impact === 'critical')
      .map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`)
  })
}

interface AxeResult {
  readonly violations: readonly {
    readonly id: string
    readonly impact: string
    readonly nodes: readonly { readonly html: string }[]
  }[]
}

const VIEWS = [
  '/overview',
  '/flow',
  '/search',
  '/schemas',
  '/topics',
  '/topics/seen',
  '/topics/seen?record=0:1',
  '/topics/seen?q=n',
  '/topics/seen/log',
  '/topics/seen/groups',
  '/groups',
  '/groups?group=seen-by',
  '/topics/seen/settings',
  '/clients',
  '/transactions',
  '/nodes',
  '/nodes/1',
]

const DIALOGS = [
  ['/topics', 'New topic'],
  ['/topics', 'Keyboard shortcuts'],
  ['/topics/seen', 'Produce'],
  ['/topics/seen', 'More'],
  ['/topics/seen/settings', 'Edit retention.ms'],
  ['/groups?group=seen-by', 'Reset offsets'],
] as const

/** Consumes `count` records in a group, commits their offsets and leaves the group. */
async function readAll(kafka: Kafka, groupId: string, topic: string, count: number): Promise<void> {
  const consumer = kafka.consumer({ groupId })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  let seen = 0
  await consumer.run({
    eachMessage: async () => {
      seen++
    },
  })
  await until(`${count} records read`, WAIT_MS, async () => seen === count)
  await consumer.disconnect()
}

/**
 * Returns the key, value and header `h` of the topic's eight records. They are sorted because an
 * import may partition them differently.
 */
async function recordsOf(kafka: Kafka, topic: string): Promise<string[]> {
  const consumer = kafka.consumer({ groupId: `check ${topic} ${performance.now()}` })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  const found: string[] = []
  await consumer.run({
    eachMessage: async ({ message: { key, value, headers } }) => {
      const header = headers?.['h']?.toString()
      found.push(JSON.stringify([key?.toString(), value?.toString('base64') ?? null, header]))
    },
  })
  await until(`8 records in ${topic}`, WAIT_MS, async () => found.length >= 8)
  await consumer.disconnect()
  return found.toSorted()
}
