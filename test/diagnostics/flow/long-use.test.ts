// Tests that finished groups, clients and topics do not change what is reported about active ones.
import { expect, test } from 'vitest'
import { createLogger } from '../../../base/logger.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { MAX_PARTITIONS } from '../../../src/diagnostics/consumers/partitions.ts'
import { MAX_GROUPS } from '../../../src/diagnostics/flow/report/groups.ts'
import { flowText } from '../../../src/cli/flow/text.ts'
import { ProblemLog } from '../../../src/cli/start/problem-log.ts'
import type { ProblemsReport } from '../../../src/telemetry/problem.ts'
import { append, produceDraft } from '../../support/requests.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Wire } from '../findings/wire.ts'
import { Watched } from './watched.ts'
import { fullTest } from '../../support/full-test.ts'
import { sampleAt } from '../../support/sample-at.ts'

async function start() {
  const broker = await Watched.start([
    'group.consumer.session.timeout.ms=3600000',
    'group.consumer.max.session.timeout.ms=3600000',
  ])
  append(broker.link('shop'), 'orders', ['a', 'b', 'c', 'd', 'e'])
  return broker
}

function finishGroups(broker: Watched, count: number) {
  for (let i = 0; i < count; i++) {
    const producer = broker.link(`producer-${i}`)
    append(producer, 'payments', ['a'])
    producer.close()
    broker
      .consumer(`run-${i}`, { clientId: `consumer-${i}` })
      .fetch(0)
      .commit(5)
      .exit()
  }
}

function crash(broker: Watched, group: string) {
  broker.consumer(group, { clientId: group }).fetch(0).commit(2).exit()
  for (let i = 0; i < 2; i++) broker.consumer(group, { clientId: group }).fetch(2).exit()
}

function miss(broker: Watched, written: string, read: string) {
  const link = broker.link(written)
  const topics = [{ name: written }, { name: read }]
  link.sendRequest(Metadata, 9, { topics, allowAutoTopicCreation: true })
  broker.harness.advance(10)
  append(link, written, ['a'])
  broker.consumer(read, { clientId: read, topics: [read] })
  return link
}

function overshoot(broker: Watched, group: string) {
  const consumer = broker.consumer(group, { clientId: group }).fetch(0)
  broker.harness.advance(10)
  consumer.commit(9)
}

function sendGarbage(broker: Watched, clientId: string) {
  broker.link(clientId).sendRequest(Produce, 9, produceDraft('orders', Buffer.alloc(3)))
}

function runBuggyApplications(broker: Watched) {
  for (let i = 0; i < 6; i++) crash(broker, `crashing-${i}`)
  miss(broker, 'pay-events-v1', 'pay_events_v1')
  miss(broker, 'refunds', 'refnuds')
  sendGarbage(broker, 'garbage')
  broker.consumer('waiting', { clientId: 'waiting', topics: ['ordres'] })
  overshoot(broker, 'ahead')
  broker.consumer('behind', { clientId: 'behind' }).fetch(0).commit(0).commit(4)
  broker.consumer('still', { clientId: 'still' }).fetch(0).commit(0).commit(0).commit(0).fetch(5)
}

const reportOf = async ({ harness }: Watched) =>
  (await harness.broker().report({ about: 'problems' })) as ProblemsReport

async function warningsOf(broker: Watched) {
  const warnings = (await reportOf(broker)).problems.filter((one) => one.severity === 'warning')
  return [...warnings, ...broker.observer.warningsSinceStart()]
    .map(({ kind, message }) => `${kind}: ${message}`)
    .sort()
}

/** Returns a function that lets the terminal settle, and returns its lines about ended warnings. */
function terminalOf(broker: Watched) {
  const { clock } = broker.harness
  let out = ''
  const write = (text: string) => void (out += text)
  const log = createLogger({ clock, write })
  const printer = new ProblemLog({ clock, log, write, consoleUrl: undefined, listCommand: '' })
  return async () => {
    out = ''
    printer.update(await reportOf(broker))
    for (let i = 0; i < 12; i++) broker.harness.advance(1000)
    printer.update(await reportOf(broker))
    return out.match(/(Resolved|No longer tracked): [\w-]+/g) ?? []
  }
}

fullTest(
  'gives the same warnings after many finished groups as on a new broker',
  async () => {
    const [fresh, used] = [await start(), await start()]
    const count = 10_000
    finishGroups(used, count)
    for (const broker of [fresh, used]) runBuggyApplications(broker)
    const expected = await warningsOf(fresh)
    expect([...new Set(expected.map((line) => line.split(':')[0]))]).toEqual([
      'client-error',
      'commit-beyond-fetched',
      'commit-never-advances',
      'commit-one-behind',
      'missing-topic',
      'mistyped-topic',
      'repeated-record',
      'similar-topics',
    ])
    expect(await warningsOf(used)).toEqual(expected)

    const text = flowText(await used.flow())
    const recent = Array.from({ length: 20 }, (_, i) => `run-${count - 1 - i}`)
    expect(new Set(text.match(/run-\d+/g))).toEqual(new Set(recent))
    expect(text.match(/Not shown.*/g)).toEqual([
      `Not shown: ${(count - 20).toLocaleString('en-US')} older groups and 180 older clients.`,
    ])
  },
  600_000,
)

fullTest('keeps warnings while groups finish, and resolves one when its bug is fixed', async () => {
  const broker = await start()
  const ended = terminalOf(broker)
  runBuggyApplications(broker)
  await ended()
  const before = await warningsOf(broker)
  finishGroups(broker, MAX_GROUPS + 50)
  expect(await ended()).toEqual([])
  expect(await warningsOf(broker)).toEqual(expect.arrayContaining(before))
  broker.consumer('crashing-0').fetch(2).commit(5).exit()
  expect(await ended()).toEqual(['Resolved: repeated-record'])
})

const mistype = (broker: Watched) => miss(broker, 'a-b-c', 'a.b.c').close()

test.each(
  sampleAt(
    [0, 1, 2],
    [
      ['repeated-record', 40, crash, crash],
      ['INVALID_RECORD', 210, sendGarbage, sendGarbage],
      ['commit-beyond-fetched', 110, overshoot, overshoot],
      ['similar-topics', 1, mistype, (broker: Watched) => finishGroups(broker, 210)],
      ['similar-topics', 310, mistype, (broker: Watched, id: string) => void broker.consumer(id)],
    ],
  ),
)('does not call %s resolved at a limit (%d)', async (kind, count, cause, flood) => {
  const broker = await start()
  const ended = terminalOf(broker)
  cause(broker, 'app')
  await ended()
  for (let i = 0; i < count; i++) flood(broker, `other-${i}`)
  expect(await ended()).toEqual([`No longer tracked: ${kind}`])
})

fullTest('describes the groups that committed last after a restart', async () => {
  const broker = await start()
  finishGroups(broker, MAX_GROUPS + 50)
  await broker.harness.stop()
  await broker.harness.start()
  broker.harness.advance(1000)
  const { groups, omittedGroups } = await reportOf(broker)
  expect(omittedGroups).toBe(50)
  expect(Math.min(...groups.map(({ group }) => Number(group.slice('run-'.length))))).toBe(50)
})

fullTest('checks new topics after old ones have filled the limits', () => {
  const wire = new Wire({ orders: 1, refunds: 1, refnuds: 1 })
  for (let i = 0; i < MAX_PARTITIONS; i++) {
    wire.setTopic(`old-${i}`, 1)
    wire
      .connect(`test-${i}`)
      .fetch(0, { topic: `old-${i}`, end: 1 })
      .close()
  }
  wire.connect().fetch(0, { end: 1 }).commit(2)
  wire.connect().produce('refunds').fetch(0, { topic: 'refnuds', end: 0 })
  expect(wire.kinds()).toEqual(['commit-beyond-fetched', 'mistyped-topic'])
})
