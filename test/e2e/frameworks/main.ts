// Runs healthy applications on Spring, Kafka Streams, NestJS and FastStream against the built
// `samsa start`. Their map must be right, and no view may show a problem.
// Usage: npx tsx test/e2e/frameworks/main.ts [--short]
// --short lowers the session timeouts, and omits the idle time.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { combineServices } from '../../../src/telemetry/services.ts'
import { poll, sleep, until } from '../../support/until.ts'
import { PASSWORD, PAYMENT_READERS, SPRING } from './applications.ts'
import { Service, TIMEOUT_MS } from './service.ts'
import { problemsIn, readViews, startBroker, type Views } from './views.ts'

/** Longer than the two minutes after which a group that does not commit is stalled. */
const IDLE_MS = 130_000
/** Enough for the views to refresh, and too short for a problem to expire. */
const REFRESH_MS = 30_000
const POLL_MS = 500

const { short } = parseArgs({ options: { short: { type: 'boolean' } } }).values
const home = mkdtempSync(path.join(tmpdir(), 'samsa-frameworks-'))
const broker = await startBroker(path.join(home, 'samsa.log'))
const env = {
  ...process.env,
  BROKER: broker.address,
  ...(short && { SESSION_TIMEOUT_MS: '10000' }),
}
const applications = [SPRING, ...PAYMENT_READERS]
const groups = applications.flatMap((one) => one.groups)
const services = applications.map((one) => new Service(one, home, env))
const [spring, ...readers] = services

try {
  // Spring creates the topic without which Kafka Streams would exit.
  await spring.start()
  // On Apache Kafka, NestJS fails if it subscribes to a missing topic.
  for (const topic of ['address.get.reply', 'mail.preview', 'user.created', 'user.updated'])
    await broker.samsa(['topics', 'create', topic])
  await Promise.all(readers.map((one) => one.start()))
  await sendBackDeadLetter('order-1')
  await checkHealthy('first start', 'order-1')

  await Promise.all(services.map((one) => one.reload()))
  await place('order-2')
  await checkHealthy('hot reload', 'order-2')
  check('no warning so far', broker.terminal().match(/^\S+ (WARN|ERROR) .*/gm), null)

  await pause('order-3')
  await checkHealthy('recovery', 'order-3')
  const resolved = broker.terminal().match(/Resolved: .*/g) ?? []
  check('recovery: no repeated line', resolved, [...new Set(resolved)])
  const named = resolved.map((line) => /group ([\w-]+)/.exec(line)?.[1])
  check('recovery: each group is resolved', new Set(named), new Set(groups))

  if (!short) {
    const before = broker.terminal().length
    await sleep(IDLE_MS)
    await checkHealthy('idle', 'order-3')
    check('idle: a silent terminal', broker.terminal().slice(before), '')
  }
} catch (error) {
  console.error(error)
  process.exitCode = 1
} finally {
  await Promise.all(services.map((one) => one.stop()))
  await broker.stop()
}
if (process.exitCode) console.log(`The logs and views are in ${home}`)
else rmSync(home, { recursive: true })

function place(order: string): Promise<string> {
  return broker.samsa(['produce', 'orders'], `${order}\n`)
}

/** Lets the order fail in all retry topics, and sends it back once the cause is gone. */
async function sendBackDeadLetter(order: string): Promise<void> {
  const outage = path.join(spring.directory, 'bank-is-down')
  writeFileSync(outage, '')
  await place(order)
  await spring.prints(`gave up ${order}`)
  rmSync(outage)

  const run = async (action: string) =>
    JSON.parse(await broker.samsa(['dead-letters', action, 'orders-dlt', '--json']))
  const { source, exception, message } = await run('list')
  assert.deepEqual([source, exception], ['orders', 'java.lang.IllegalStateException'])
  assert.match(message, /The bank is down/)
  check('a dead letter is sent back', (await run('send-back')).count, 1)
  check('a dead letter is sent back once', (await run('send-back')).count, 0)
}

/** Stops all threads, as a debugger does, until every group has lost its members. */
async function pause(order: string): Promise<void> {
  for (const one of services) one.signal('SIGSTOP')
  await place(order)
  await untilGroups('no-members')
  // Clients has no error to show before the applications send their next request.
  const silent = (views: Views) =>
    Object.entries(problemsIn(views)).filter(
      ([name, all]) => name !== 'Clients' && all.length === 0,
    )
  // The terminal looks for problems only every few seconds, and omits those that have ended by then.
  const unnamed = ({ terminal }: Views) =>
    groups.filter((group) => !terminal.replaceAll(/\s+/g, ' ').includes(`from group ${group},`))
  const views = await look('pause', (seen) => silent(seen).length + unnamed(seen).length === 0)
  check('pause: the views show a problem', silent(views), [])
  check('pause: the terminal names each group', unnamed(views), [])
  checkMap('pause', views)
  for (const one of services) one.signal('SIGCONT')
}

async function checkHealthy(phase: string, order: string): Promise<void> {
  await Promise.all(services.map((one) => one.prints(`processed ${order}`)))
  await untilGroups('caught-up')
  const shown = (views: Views) =>
    Object.entries(problemsIn(views)).filter(([, all]) => all.length > 0)
  // Only a problem that the pause has caused may need time to disappear.
  const views = await look(phase, (seen) => phase !== 'recovery' || shown(seen).length === 0)
  check(`${phase}: no problems`, shown(views), [])
  checkMap(phase, views)

  // Each reader of payments has processed them all, so a lower count was given to another service.
  const { offsets } = views.map.topics.find(({ name }) => name === 'payments')
  const undercounted = combineServices(views.map.clients).filter(({ reads }) =>
    reads.some(({ topic, records }) => topic === 'payments' && records < offsets),
  )
  check(
    `${phase}: the record counts`,
    undercounted.map(({ name }) => name),
    [],
  )
}

function checkMap(phase: string, views: Views): void {
  const topics = (edges: readonly { topic: string }[]) => edges.map(({ topic }) => topic).toSorted()
  const nodes = combineServices(views.map.clients).map((node) => ({
    name: node.name,
    reads: topics(node.reads),
    writes: topics(node.writes),
    groups: node.groups,
  }))
  // `samsa produce` and `samsa dead-letters`
  const commands = [
    { name: 'samsa-cli #1', reads: [], writes: ['orders'], groups: [] },
    { name: 'samsa-cli #2', reads: ['orders', 'orders-dlt'], writes: ['orders'], groups: [] },
  ]
  const expected = applications.map((one) => ({ ...one.node, groups: one.groups }))
  check(`${phase}: the map`, byName(nodes), byName([...expected, ...commands]))
}

function byName<Node extends { name: string }>(nodes: readonly Node[]): Node[] {
  return nodes.toSorted((one, other) => one.name.localeCompare(other.name))
}

async function untilGroups(kind: string): Promise<void> {
  let others: string[] = []
  const isReached = async () => {
    const listed = await broker.sendRequest('groups', {})
    others = groups.flatMap((name) => {
      const status = listed.find(({ group }) => group === name)?.status
      return status?.kind === kind ? [] : (status?.message ?? `Group ${name} is missing.`)
    })
    return others.length === 0
  }
  await until(() => `the status ${kind}:\n${others.join('\n')}`, TIMEOUT_MS, isReached, POLL_MS)
}

/** Returns the views once they are final, or else after REFRESH_MS. */
async function look(phase: string, isFinal: (views: Views) => boolean): Promise<Views> {
  const views = await poll(REFRESH_MS, () => readViews(broker), isFinal, POLL_MS)
  const text = JSON.stringify(views, null, 2)
  writeFileSync(path.join(home, `${phase}.json`), text)
  check(
    `${phase}: no password`,
    text.split('\n').filter((line) => line.includes(PASSWORD)),
    [],
  )
  return views
}

/** Continues after a failure, so that one run shows all of them. */
function check(title: string, actual: unknown, expected: unknown): void {
  try {
    assert.deepEqual(actual, expected)
    console.log(`ok      ${title} (after ${Math.round(process.uptime())} s)`)
  } catch (error) {
    console.log(`FAILED  ${title}: ${String(error)}`)
    process.exitCode = 1
  }
}
