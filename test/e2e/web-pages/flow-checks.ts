// The map, the writer and readers of a record, and the search in all topics.
import assert from 'node:assert/strict'
import { Kafka, logLevel } from 'kafkajs'
import { flowClient, flowReport, hundredTopics } from '../../support/flow-reports.ts'
import { seriousFaults } from './checks.ts'
import { type Check, create, numbered, send } from './scene.ts'
import { Visitor } from './visitor.ts'

const MARKUP = '<img src=x onerror=alert(1)>'
const TRACE_ID = '4bf92f3577b34da6a3ce929d0e0e4736'

export const FLOW_CHECKS: Readonly<Record<string, Check>> = {
  'map: follows a record from its writer to its reader, whose names stay text': withOwnBroker(
    async (visitor, client) => {
      const { page } = visitor
      for (const topic of ['orders', 'unread']) {
        await create(client(MARKUP), topic, 1)
        await send(client(MARKUP), topic, numbered(1, 3))
      }
      const consumer = client('billing').consumer({
        groupId: `billing ${MARKUP}`,
        maxWaitTimeInMs: 100,
      })
      await consumer.subscribe({ topic: 'orders', fromBeginning: true })
      await consumer.run({ eachMessage: async () => undefined })
      await visitor.open('/overview')
      await page.getByRole('link', { name: 'See who writes and reads' }).click()
      await page
        .getByRole('link', { name: /^unread Topic/ })
        .locator('.badge')
        .waitFor()
      await page
        .getByRole('link', { name: /^orders .*written by <img.*read by billing <img/ })
        .click()
      await page.getByRole('table', { name: 'Writers' }).getByText(MARKUP).waitFor()
      await assertAccessible(visitor)
      await page.getByRole('link', { name: 'Open topic' }).click()
      await page.locator('.row').first().click()
      await page.getByText(`Written by ${MARKUP}`).waitFor()
      await page.getByRole('row', { name: `billing ${MARKUP} Once Yes` }).waitFor()
      await assertAccessible(visitor)
      await page.getByRole('main').getByRole('link', { name: 'Clients' }).click()
      await page.getByRole('table', { name: 'Readers' }).getByText(MARKUP).waitFor()
      await assertAccessible(visitor)
      await consumer.disconnect()
    },
  ),

  'map: a stuck group links to its record on every page': withOwnBroker(async (visitor, client) => {
    const { page } = visitor
    await create(client('shop'), 'orders', 1)
    await send(client('shop'), 'orders', [{ value: 'fine' }, { value: 'poison' }])
    const retry = { retries: 1000, initialRetryTime: 50, maxRetryTime: 100 }
    const consumer = client('billing').consumer({ groupId: 'billing', retry })
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    await consumer.run({ eachMessage: async ({ message }) => assert.equal(message.offset, '0') })
    for (const path of ['/clients', '/overview', '/groups?group=billing', '/flow']) {
      await visitor.open(path)
      if (path === '/flow') await page.getByRole('link', { name: /^billing Group/ }).click()
      const link = page.getByRole('link', { name: 'Open the record at offset 1 of orders-0' })
      await link.waitFor()
      await assertAccessible(visitor)
      await link.click()
      await page.getByRole('complementary').getByText('poison').waitFor()
    }
    await page.getByRole('row', { name: /billing .*\d+ times No, at offset 1/ }).waitFor()
    await consumer.disconnect()
  }),

  'map: a standalone console says why it has none': async (visitor) => {
    await visitor.open('/flow')
    await visitor.page.getByText('The Kafka protocol does not report who writes').waitFor()
  },

  'map: opens at /map too': async (visitor) => {
    await visitor.open('/map')
    await visitor.page.getByRole('heading', { name: 'Map', exact: true }).waitFor()
  },

  'map: 100 topics stay in place, and work with filters and the keyboard': async (visitor) => {
    const { page } = visitor
    let rate = 1
    await page.route('**/api/flow', (route) => route.fulfill({ json: hundredTopics(rate) }))
    await visitor.open('/flow')
    await page.getByRole('link', { name: /^40 topics/ }).waitFor()
    const nodes = page.locator('.map-part .map-node')
    const places = () =>
      nodes.evaluateAll((all) => all.map((each) => JSON.stringify(each.getBoundingClientRect())))
    const before = await places()
    rate = 54_321
    await page.getByText('54,321/s').first().waitFor()
    assert.deepEqual(await places(), before)
    await page.getByLabel('Only problems').check()
    await nodes.nth(2).waitFor({ state: 'detached' })
    for (const width of [1280, 375]) {
      await page.setViewportSize({ width, height: 700 })
      await nodes.first().press('Tab')
      await page.keyboard.press('Enter')
      await page.locator('h2:focus', { hasText: 'team-7.out' }).waitFor()
      await assertAccessible(visitor)
      await page.keyboard.press('Escape')
      await page.locator('.map-node:focus', { hasText: 'Probable typo' }).waitFor()
      assert.equal(await page.evaluate('document.documentElement.scrollWidth'), width)
    }
    await nodes.first().click()
    await page.getByRole('link', { name: 'Focus' }).click()
    await page.getByRole('link', { name: /^team-7-api/ }).waitFor()
    assert.equal(await nodes.count(), 5)
  },

  'map: services only fits 100 topics on a screen or two, and can be filtered': async (visitor) => {
    const { page } = visitor
    await page.route('**/api/flow', (route) => route.fulfill({ json: hundredTopics(1) }))
    await visitor.open('/flow')
    await page.getByLabel('Services only').check()
    await page.getByRole('link', { name: /^team-3-api .*writes for team-3/ }).waitFor()
    assert.deepEqual(await page.locator('.is-topic strong').allTextContents(), ['team-7.out'])
    assert.ok((await page.locator('.map-parts').boundingBox())!.height < 1600)
    await assertAccessible(visitor)
    await visitor.open('/flow?services=yes&q=team-3-api')
    await page.getByRole('link', { name: /reads from team-3-api/ }).waitFor()
  },

  'map: the panel shows an old group that the map hides': async (visitor) => {
    const { page } = visitor
    const groups = [{ group: 'nightly', isOld: true }]
    const json = { ...flowReport([flowClient('nightly', ['orders'], [])]), groups }
    await page.route('**/api/flow', (route) => route.fulfill({ json }))
    await visitor.open('/flow?node=topic:orders')
    await page.getByRole('table', { name: 'Readers' }).getByText('nightly').click()
    await page.getByRole('table', { name: 'Reads' }).getByText('orders').waitFor()
    assert.deepEqual(await page.locator('.map-node strong').allTextContents(), ['orders'])
  },

  'dead letters: show their exception first, and go back after a confirmation': async (
    visitor,
    { kafka },
  ) => {
    const { page } = visitor
    await create(kafka, 'returns', 2)
    await create(kafka, 'returns-dlt', 1)
    const headers = {
      'kafka_dlt-original-topic': 'returns',
      'kafka_dlt-original-partition': Buffer.from([0, 0, 0, 1]),
      'kafka_dlt-exception-fqcn': 'java.lang.IllegalStateException',
      'kafka_dlt-exception-message': `Unknown product ${MARKUP}`,
      'kafka_dlt-exception-stacktrace': '\tat shop.Returns.accept(Returns.java:42)\n'.repeat(60),
    }
    await send(
      kafka,
      'returns-dlt',
      ['a', 'b', 'c'].map((value) => ({ value, headers })),
    )
    await visitor.open('/topics/returns-dlt')
    await page.locator('.row', { hasText: 'IllegalStateException' }).first().click()
    await page.getByRole('region', { name: 'Failure' }).getByText(MARKUP).waitFor()
    await assertAccessible(visitor)
    await visitor.button('Send back to returns')
    await visitor.button('Send 1 record')
    await page.getByText('Sent 1 record back to returns.').waitFor()
    await page.keyboard.press('Escape')
    await visitor.button('Send back 3 listed')
    await page.getByLabel('Send again').check()
    await assertAccessible(visitor)
    await visitor.button('Send 3 records')
    await page.getByText('Sent 3 records back to returns.').waitFor()
    await page.getByRole('dialog').getByRole('link', { name: 'returns' }).click()
    await page.locator('.row').nth(3).waitFor()
    assert.deepEqual(await visitor.column(1), ['1', '1', '1', '1'])
    assert.deepEqual(await visitor.column(4), ['c', 'b', 'a', 'c'])
  },

  'search in all topics: follows a trace and a key in time order, and can be stopped': async (
    visitor,
    { kafka },
  ) => {
    const { page } = visitor
    const topics = ['way-placed', 'way-billed', 'way-shipped']
    for (const [i, topic] of topics.entries()) {
      await create(kafka, topic, 1)
      const headers = { traceparent: `00-${TRACE_ID}-00f067aa0ba902b${i}-01` }
      const value = `${topic} parcel ${'a'.repeat(60)}!`
      await send(kafka, topic, [{ key: i === 1 ? 'way-77' : 'way-7', value, headers }])
    }
    await page.keyboard.press('Control+k')
    await page.getByRole('dialog').getByRole('combobox').fill('way-placed parcel')
    await page.getByRole('option', { name: 'Search all topics' }).click()
    for (const [by, expected] of [
      ['trace', topics],
      ['key', topics.toSpliced(1, 1)],
    ] as const) {
      await page.getByRole('link', { name: 'way-placed' }).click()
      await assertAccessible(visitor)
      await page.getByRole('link', { name: `Find this ${by} in all topics` }).click()
      await page.getByText(new RegExp(`^${expected.length} records found, .* scanned in`)).waitFor()
      assert.deepEqual(await visitor.column(1), expected)
    }
    // This regular expression backtracks for years.
    await visitor.open(
      `/search?as=expression&q=${encodeURIComponent('/parcel (a+)+$/.test(value)')}`,
    )
    await visitor.button('Stop')
    await page.getByText('Stopped: 0 records found').waitFor()
  },
}

/** Runs a check against the console of `samsa start`, which Apache Kafka does not have. */
function withOwnBroker(
  check: (visitor: Visitor, client: (clientId: string) => Kafka) => Promise<void>,
): Check {
  return async (_, { start, browser }) => {
    const own = await start?.()
    if (own === undefined) return
    try {
      const visitor = await Visitor.arrive(browser, own.url)
      const options = { brokers: [own.bootstrap], logLevel: logLevel.NOTHING }
      await check(visitor, (clientId) => new Kafka({ ...options, clientId }))
      assert.deepEqual(visitor.problems, [])
      await visitor.leave()
    } finally {
      await own.stop()
    }
  }
}

/** Runs axe in both themes, and checks that no name has become an element. */
async function assertAccessible({ page }: Visitor): Promise<void> {
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    assert.deepEqual(await seriousFaults({ page }), [])
  }
  assert.equal(await page.locator('main img').count(), 0)
}
