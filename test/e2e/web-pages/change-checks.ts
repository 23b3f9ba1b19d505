// Keeps every page open while the cluster changes, and compares it with a freshly loaded page.
// Pictures of the pages without a quorum, and of a decoded commit, are saved in logs/.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { Kafka, logLevel } from 'kafkajs'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import { freePorts, stablePort } from '../../support/port.ts'
import { startProgram } from '../../support/program.ts'
import { until } from '../../support/until.ts'
import { SPAN } from '../real-clients/hand-over/scene.ts'
import { call, type Check, commit, create, numbered, register, send, WAIT_MS } from './scene.ts'
import { startSamsa } from '../apache-kafka/samsa.ts'
import { startConsole, startWithConsole } from './visitor.ts'

/** Pages that read the records once, and so do not show those that arrive later. */
const SNAPSHOTS = ['/topics/t?live=off', '/topics/t?q=order', '/search?q=order']
const PAGES = [
  ...SNAPSHOTS,
  ...['', '/t?record=0:0', '/t/log', '/t/groups', '/t/clients', '/t/settings'].map(
    (tab) => `/topics${tab}`,
  ),
  '/overview',
  '/flow',
  '/timeline',
  '/groups',
  '/groups?group=billing',
  '/schemas',
  '/schemas?subject=s',
  '/clients',
  '/transactions',
  '/access',
  '/access/users',
  '/nodes',
  '/nodes/1',
]

export const CHANGE_CHECKS: Readonly<Record<string, Check>> = {
  'open pages follow a recreated topic, a reset and a restart': async (_, { browser, start }) => {
    if (start === undefined) return
    const [control, registry] = [await stablePort(), await stablePort()]
    const words = ['--control-port', `${control}`, '--schema-registry-port', `${registry}`]
    let own = await startWithConsole(words)
    const pages = new OpenPages(browser, own.url)
    const refill = async (name: string, count: number) => {
      await fill(own.bootstrap, name, count)
      const schema = JSON.stringify({ type: 'record', name: 'R', doc: name, fields: [] })
      await register(`http://localhost:${registry}`, 's', { schema })
    }
    const events = {
      recreated: () => call(own, 'deleteTopic', { topic: 't' }),
      reset: async () =>
        assert.ok((await fetch(`http://localhost:${control}/reset`, { method: 'POST' })).ok),
      restarted: async () => {
        await own.stop()
        own = await startWithConsole(words, new URL(own.url).port)
      },
    }
    try {
      await refill('first', 1)
      await pages.open()
      for (const [i, [name, event]] of Object.entries(events).entries()) {
        await pages.during(() => event().then(() => refill(name, i + 2)))
        await pages.compare(name)
        for (const one of [...SNAPSHOTS, '/topics/t?record=0:0'])
          assert.match(await textOf(pages.at(one)), new RegExp(`order-${name}-0`))
      }
      const page = pages.at('/topics')
      await page.goto(`${own.url}/topics/__consumer_offsets`)
      await page
        .getByRole('row', { name: /"group":"billing","topic":"t"/ })
        .first()
        .click()
      await page.locator('.json-line', { hasText: '"offset": 1' }).waitFor()
      await photograph(page, 'commit')
    } finally {
      await pages.close()
      await own.stop()
    }
  },

  'a paused list keeps its place while its broker restarts': async (_, { browser, start }) => {
    if (start === undefined) return
    const cluster = await startSamsa({ config: { 'offsets.topic.replication.factor': '1' } })
    const own = await startConsole(cluster)
    const bootstrap = `${cluster.bootstrap.host}:${cluster.bootstrap.port}`
    const page = await browser.newPage()
    page.setDefaultTimeout(WAIT_MS)
    try {
      await fill(bootstrap, 'first', 30)
      await page.goto(`${own.url}/topics/t?live=off`)
      await page.getByText('order-first-89').waitFor()
      const list = page.locator('.of-records')
      await list.evaluate((element) => element.scrollTo({ top: 900 }))
      await cluster.restart(async () => {
        for (const call of [/\/topic$/, /hasRecords$/]) await page.waitForResponse(call)
      })
      const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING })
      await send(kafka, 't', [{ partition: 0, value: 'later' }])
      await page.getByRole('button', { name: 'New records' }).waitFor()
      assert.equal(await list.evaluate((element) => element.scrollTop), 900)
    } finally {
      await page.close()
      await own.stop()
      await cluster.stop()
    }
  },

  'open pages report a lost quorum': async (_, { browser, start }) => {
    if (start === undefined) return
    const directory = mkdtempSync(path.join(tmpdir(), 'samsa-console-'))
    const cluster = (...words) => ['bin/samsa', 'cluster', ...words, '--data-dir', directory]
    const port = await freePorts(SPAN + 1)
    const words = cluster('start', '--port', `${port}`, '--console-port', '0')
    const program = startProgram(process.execPath, words, { logFile: 'logs/console-quorum.log' })
    let pages: OpenPages | undefined
    try {
      const [url] = await program.line(/http:\/\/localhost:\d+/, WAIT_MS)
      await fill(`localhost:${port}`, 'first', 2)
      const { coordinator } = await call({ url }, 'group', { group: 'billing' })
      const killed = [coordinator, (coordinator % 3) + 1].map(String).toSorted()
      pages = new OpenPages(browser, url)
      await pages.open()
      await promisify(execFile)(process.execPath, cluster('kill', ...killed))
      const banner = new RegExp(`No quorum.*broker ${killed[0]}.*broker ${killed[1]}`)
      for (const one of PAGES) await pages.at(one).getByText(banner).waitFor()
      await pages.at('/overview').getByText('Could not check all groups').waitFor()
      await pages.compare('lost quorum', [SNAPSHOTS[0]!])
      assert.match(await textOf(pages.at(SNAPSHOTS[0]!)), /order-first-0/)
      for (const one of PAGES) {
        const claims = /no groups? (yet|has)|no problems found|\b0 (groups|open|records in)/i
        assert.doesNotMatch(await textOf(pages.at(one)), claims)
      }
      assert.equal(
        await pages
          .at('/nodes')
          .getByRole('row', { name: /no response/ })
          .count(),
        2,
      )
      for (const one of [
        '/overview',
        '/groups',
        '/nodes',
        '/topics',
        '/topics/t/log',
        SNAPSHOTS[0]!,
      ])
        await photograph(pages.at(one), `no-quorum${one.replaceAll(/\W/g, '-')}`)
    } finally {
      await pages?.close()
      await program.stop()
      rmSync(directory, { recursive: true, force: true })
    }
  },

  'a header has no search by field, and a burst is reported at once': async (
    visitor,
    { kafka },
  ) => {
    const { page } = visitor
    await create(kafka, 'burst', 1)
    await send(kafka, 'burst', [
      { value: 'x', headers: { context: '{"tenant":"a"}' } },
      ...numbered(1, 300),
    ])
    await visitor.open('/topics/burst?record=0:0')
    await page.locator('.json-line', { hasText: 'tenant' }).waitFor()
    assert.equal(await page.locator('.json-find').count(), 0)
    await visitor.column(0)
    await send(kafka, 'burst', numbered(1, 6000))
    await page.getByText(/Live mode skipped/).waitFor()
  },

  'the console reads the registry of a secured broker': async (_, { start }) => {
    if (start === undefined) return
    const [plain, sasl, registry] = [await stablePort(), await stablePort(), await stablePort()]
    const settings = [
      `listeners=PLAINTEXT://localhost:${plain},SASL_PLAINTEXT://localhost:${sasl}`,
      'sasl.enabled.mechanisms=SCRAM-SHA-256',
      'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=' +
        'org.apache.kafka.common.security.scram.ScramLoginModule required;',
    ].flatMap((setting) => ['--set', setting])
    const ports = ['--console-port', '0', '--schema-registry-port', `${registry}`]
    const words = ['bin/samsa', 'start', '--memory', ...ports, ...settings]
    const program = startProgram(process.execPath, words, { logFile: 'logs/console-secured.log' })
    try {
      const url = (await program.line(/console\s+(http:\S+)/, WAIT_MS))[1]!
      assert.deepEqual(await call({ url }, 'subjects', {}), [])
      assert.equal((await call({ url }, 'cluster', {})).registry, `http://localhost:${registry}`)
      assert.equal((await fetch(`http://localhost:${registry}/subjects`)).status, 401)
    } finally {
      await program.stop()
    }
  },
}

async function fill(bootstrap: string, name: string, each: number): Promise<void> {
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING })
  await create(kafka, 't', 3)
  const timestamp = Date.now()
  const orders = numbered(3, each).map(({ partition }, i) => ({
    partition,
    value: `order-${name}-${i}`,
    timestamp: `${timestamp + i}`,
  }))
  await send(kafka, 't', orders)
  await commit(kafka, 'billing', 't', { 0: 1, 1: 1, 2: 1 })
}

class OpenPages {
  readonly #browser: Browser
  readonly #url: string
  readonly #pages = new Map<string, Page>()
  readonly #errors: string[] = []
  #change: Promise<unknown> = Promise.resolve()

  constructor(browser: Browser, url: string) {
    this.#browser = browser
    this.#url = url
  }

  at(address: string): Page {
    return this.#pages.get(address)!
  }

  async open(): Promise<void> {
    let context: BrowserContext | undefined
    for (const [i, address] of PAGES.entries()) {
      // A context has only six connections to a server.
      if (i % 5 === 0) context = await this.#browser.newContext()
      const page = await context!.newPage()
      this.#pages.set(address, page)
      page.setDefaultTimeout(WAIT_MS)
      page.on('pageerror', (error) => this.#errors.push(`${address}: ${error.message}`))
      await page.goto(this.#url + address)
      if (!SNAPSHOTS.includes(address)) continue
      await page.getByText('order-first-0').waitFor()
      await page.route('**/api/*', (route) => this.#change.then(() => route.continue()))
    }
    const links = await this.at('/topics').locator('nav li a').all()
    for (const link of links) {
      const href = (await link.getAttribute('href'))!
      assert.ok(
        PAGES.some((one) => one.startsWith(href)),
        `${href} is not checked`,
      )
    }
  }

  /** Delays the requests of SNAPSHOTS, so that they do not read a topic that is being refilled. */
  async during(change: () => Promise<unknown>): Promise<void> {
    const done = change()
    this.#change = done.catch(() => undefined)
    await done
  }

  async compare(event: string, except: readonly string[] = []): Promise<void> {
    const fresh = await this.#browser.newPage()
    fresh.setDefaultTimeout(WAIT_MS)
    try {
      for (const [address, page] of this.#pages) {
        if (except.includes(address)) continue
        await fresh.goto(this.#url + address)
        await fresh.locator('.where', { hasText: ':' }).waitFor()
        let texts: string[] = []
        await until(
          'equal pages',
          WAIT_MS,
          async () => {
            texts = await Promise.all([page, fresh].map(textOf))
            return texts[0] === texts[1] && !/Loading…|Searching…|Checking/.test(texts[0]!)
          },
          300,
        ).catch(() => assert.fail(`${event}: ${address}\nopen:  ${texts[0]}\nfresh: ${texts[1]}`))
      }
    } finally {
      await fresh.close()
    }
    assert.deepEqual(this.#errors, [])
  }

  async close(): Promise<void> {
    for (const page of this.#pages.values()) await page.context().close()
  }
}

/** Returns a page's text without ages and rates, which depend on when the page last polled. */
async function textOf(page: Page): Promise<string> {
  const text = await page.locator('main').innerText()
  return text
    .replaceAll(/[\d.,]+( (ms|s|min|seconds?|minutes?)\b|\/s)/g, '')
    .replaceAll(/\s+/g, ' ')
}

async function photograph(page: Page, name: string): Promise<void> {
  for (const width of [1280, 390]) {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.setViewportSize({ width, height: 720 })
      await page.emulateMedia({ colorScheme })
      await page.screenshot({ path: `logs/console-${name}-${width}-${colorScheme}.png` })
    }
  }
}
