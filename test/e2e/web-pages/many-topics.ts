// Measures the topic list with 10,000 topics: the time from the click until the list is visible,
// and until its first rows show their numbers. Needs a build and Chromium.
//
//   npx tsx test/e2e/web-pages/many-topics.ts [TOPICS]
import { Kafka, logLevel } from 'kafkajs'
import { startBrowser, startWithConsole, Visitor } from './visitor.ts'

const topics = Number(process.argv[2] ?? 10_000)
const LOT = 1000
const VISITS = 9
const AIM_MS = 1000

interface Times {
  readonly list: number
  readonly figures: number
}

/** Runs in the page and polls once per frame, so that round trips to the browser are not timed. */
const CLICK = `(async () => {
  const frame = () => new Promise((resolve) => requestAnimationFrame(resolve))
  const cell = (at) =>
    document.querySelector('.of-topics .row [role=cell]:nth-child(' + at + ')')?.textContent
  const started = performance.now()
  document.querySelector('nav li a[href="/topics"]').click()
  while (!cell(1)) await frame()
  // The next frame has the rows painted.
  await frame()
  const list = performance.now() - started
  while (!cell(3)) await frame()
  return { list, figures: performance.now() - started }
})()`

const running = await startWithConsole()
await create()
const browser = await startBrowser()
const opened = performance.now()
const visitor = await Visitor.arrive(browser, running.url)
await visitor.column(0, Math.min(topics, 20))
say('first visit, with the start of the console', [performance.now() - opened])
const took: Record<'list' | 'figures', number[]> = { list: [], figures: [] }
for (let visit = 0; visit < VISITS; visit++) {
  await visitor.page.getByRole('link', { name: 'Nodes' }).click()
  await visitor.page.getByRole('heading', { name: 'Nodes' }).waitFor()
  const { list, figures } = await visitor.page.evaluate<Times>(CLICK)
  took.list.push(list)
  took.figures.push(figures)
}
const shown = await visitor.page.locator('.bar .faint').first().textContent()
if (shown !== topics.toLocaleString('en')) throw new Error(`the page counts ${shown} topics`)
say(`click until ${shown} topics are listed`, took.list)
say('click until the first rows have their figures', took.figures)
if (median(took.list) > AIM_MS) process.stdout.write('slow: the list takes longer than a second\n')
await browser.close()
await running.stop()
process.exit(0)

async function create(): Promise<void> {
  const kafka = new Kafka({ brokers: [running.bootstrap], logLevel: logLevel.NOTHING })
  const admin = kafka.admin()
  await admin.connect()
  for (let made = 0; made < topics; made += LOT) {
    const names = Array.from({ length: Math.min(LOT, topics - made) }, (_, i) => {
      return { topic: `team-${(made + i) % 40}.orders-${String(made + i).padStart(5, '0')}` }
    })
    await admin.createTopics({ topics: names, waitForLeaders: false, timeout: 60_000 })
  }
  await admin.disconnect()
}

function median(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[Math.floor(values.length / 2)]!
}

function say(what: string, values: readonly number[]): void {
  const all = values.map((ms) => Math.round(ms))
  const most = Math.max(...all)
  process.stdout.write(`${what.padEnd(46)} ${Math.round(median(values))} ms, at most ${most} ms\n`)
}
