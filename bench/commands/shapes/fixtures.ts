// The calls of the fixtures. The three languages run the same steps, which drivers/ defines. The
// Node.js fixture has its broker in the caller's process.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Codecs } from '../../../protocol/records/index.ts'
import { type Client, commitOffsets, Consumer, produce } from '../../../src/client/index.ts'
import { Driver, type Language } from './driver.ts'
import { countOf, namesOf, startsOf } from './set-ups.ts'
import { childrenOf, type Cost, type Shape, type Stage, startCpuTimer, times } from './stage.ts'

/** What an application does with a client of its own. It can return a function that stops it. */
type Application = (client: Client, driver: Driver) => Promise<unknown>

interface Scene {
  readonly size?: string
  /** Untimed steps. The first one starts the fixture, unless the timed step does. */
  readonly before: readonly (string | Application)[]
  /** Runs at the same time as the timed step. */
  readonly meanwhile?: Application
}

/** A row's name, its scene, the timed step, and the step's result if that is known. */
type Row = readonly [name: string, scene: Scene, step: string, result?: number]

const ARRIVAL_INTERVAL_MS = 2
const DAY_MS = 86_400_000

export function fixtureShapes(language: Language): (stage: Stage) => Shape[] {
  return (stage) => {
    let driver: Driver
    const warmDriver = async (): Promise<void> => {
      driver = new Driver(stage, language)
      for (const step of [
        startOf(1),
        'texts 100 8 8 1',
        'produce topic-0',
        'records topic-0',
        'stop',
      ])
        await driver.call(step)
    }
    return rowsOf(stage).map((row) => ({
      name: `${language}: ${row[0]}`,
      size: row[1].size,
      given: [warmDriver],
      measure: async () => {
        if (driver.hasExited) await warmDriver()
        return measure(stage, driver, row)
      },
    }))
  }
}

function startOf(topics: number, { partitions = 1, brokers = 1, extra = '- -' } = {}): string {
  return `start ${topics} ${partitions} ${brokers} ${extra}`
}

function rowsOf(stage: Stage): Row[] {
  const { scale } = stage
  const n = countOf(stage)
  const many = 2000 * scale
  const then = (scene: Scene, ...steps: Scene['before']): Scene => {
    return { ...scene, before: [...scene.before, ...steps] }
  }
  const loadRows = (
    name: string,
    count: number,
    unit: string,
    ...before: Scene['before']
  ): Row[] => {
    const ready = { size: `${count} ${unit}`, before }
    const filled = then(ready, 'produce topic-0')
    return [
      [`produce, ${name}`, ready, 'produce topic-0'],
      [`records, ${name}`, filled, 'records topic-0', count],
      [`waitFor a predicate, ${name}`, filled, `waitForKey topic-0 ${count - 1}-`, count - 1],
    ]
  }
  const one = startOf(1)
  const fixed: Scene = { before: [one] }
  const small = `texts ${many} 8 50 0`
  const records: Scene = { size: `${many} records`, before: [one, small, 'produce topic-0'] }
  const wide: Scene = {
    size: `${n} rows of 200 fields`,
    before: [one, `rows ${n} 200`, 'produce topic-0'],
  }
  const withSchema = [startOf(1, { extra: 'registry -' }), registerSchema, `rows ${many} 3`]
  const decodable: Scene = { ...records, before: [...withSchema, 'produce topic-0'] }
  const calls: Scene = { size: `${n} calls`, before: [one, `texts ${n} 8 50 0`] }
  const arriving: Scene = { size: `${n} arriving records`, before: [one], meanwhile: sendSlowly(n) }
  const backlog: Scene = {
    ...then(records),
    size: `${many} + 50 arriving`,
    meanwhile: sendSlowly(50, many),
  }
  const topics: Scene = { size: `${n} topics`, before: [startOf(n), 'texts 1 8 50 0'] }
  const usedTopics = then(topics, `produceToEach ${n}`)
  const newTopics: Scene = { ...topics, before: [one, `createTopics ${n} 1`] }
  const partitions: Scene = {
    size: `${n} partitions`,
    before: [startOf(1, { partitions: n }), `texts ${n} 8 50 0`],
  }
  const usedPartitions = then(partitions, 'produce topic-0')
  const commitGroups: Application = (client) =>
    Promise.all(
      namesOf(stage, 'group').map((id) => commitOffsets(client, id, startsOf(['topic-0'], 1))),
    )
  const groups: Scene = { size: `${n} groups`, before: [one, commitGroups] }
  const requests: Scene = { size: `${n} requests`, before: [one, sendSlowly(n)] }
  const cluster: Scene = {
    size: `${n / 10} topics on 3 brokers`,
    before: [startOf(n / 10, { brokers: 3 })],
  }
  const traced: Scene = {
    ...records,
    before: [startOf(1, { extra: `trace ${stage.path('traces')}` }), small],
  }
  mkdirSync(stage.path('seed'), { recursive: true })
  stage.write('seed/seed.yaml', 'topics: { seeded: { records: records.jsonl } }')
  stage.write('seed/records.jsonl', times(many, (i) => `{"value":"${i}"}\n`).join(''))
  const startSeeded = startOf(0, { extra: `seed ${stage.path('seed')}` })
  const groupRows = (name: string, scene: Scene): Row[] => {
    const reading = then(scene, startConsumer, 'waitForNoLag app')
    return [
      [`waitForGroup, ${name}`, reading, 'waitForGroup app'],
      [`lag, ${name}`, reading, 'lag app', 0],
      [`waitForNoLag, ${name}`, reading, 'waitForNoLag app'],
      [`reset with a consumer, ${name}`, reading, 'reset'],
    ]
  }
  const stateRows = (name: string, scene: Scene): Row[] => [
    [`reset, ${name}`, scene, 'reset'],
    [`saveState, ${name}`, scene, 'saveState'],
    [`reset to a saved state, ${name}`, then(scene, 'saveState', 'produce topic-0'), 'reset'],
    [`diagnostics, ${name}`, scene, 'diagnostics'],
  ]
  return [
    ['client settings', fixed, 'settings'],
    ['hazards', fixed, 'hazards', 1],
    ['faults', calls, `faults ${n}`, n],
    ['start, topics', { ...topics, before: [] }, startOf(n)],
    ['start, partitions', { ...partitions, before: [] }, startOf(1, { partitions: n })],
    ['start, cluster', { ...cluster, before: [] }, startOf(n / 10, { brokers: 3 })],
    ['start, seed', { ...records, before: [] }, startSeeded],
    ['stop', usedTopics, 'stop'],
    ['createTopic, each', calls, `createTopics ${n} 1`],
    ['produce, each', calls, 'produceEach topic-0'],
    ['produce, topics', topics, `produceToEach ${n}`],
    ['produce, partitions', partitions, 'produce topic-0'],
    ['produce, traced', traced, 'produce topic-0'],
    ...loadRows('small', many, 'records', one, small),
    ...loadRows('large', 2 * scale, 'records of 900 KB', one, `texts ${2 * scale} 8 900000 0`),
    ...loadRows('long keys', n, 'keys of 4 KB', one, `texts ${n} 4000 8 0`),
    ...loadRows('headers', n, 'records of 100 headers', one, `texts ${n} 8 8 100`),
    ...loadRows('wide', n, 'rows of 200 fields', one, `rows ${n} 200`),
    ...loadRows('Avro', many, 'records', ...withSchema),
    ['records, partitions', usedPartitions, 'records topic-0', n],
    ['records and json', wide, 'json topic-0', n],
    ['records and decoded', decodable, 'decoded topic-0', many],
    ['waitFor the first', records, 'waitForFirst topic-0', 0],
    ['waitFor the first, partitions', usedPartitions, 'waitForFirst topic-0', 0],
    ['waitFor a predicate, early match', records, 'waitForKey topic-0 0-', 0],
    ['waitFor a count', records, `waitForCount topic-0 ${many}`, many - 1],
    ['waitFor a predicate, arriving', arriving, `waitForKey topic-0 ${n - 1}-`, n - 1],
    ['waitFor a count, arriving', arriving, `waitForCount topic-0 ${n}`, n - 1],
    [
      'waitFor a predicate, after a backlog',
      backlog,
      `waitForKey topic-0 ${many + 49}-`,
      many + 49,
    ],
    ['waitFor that times out', records, 'timeOut topic-0', 1],
    ...groupRows('topics', usedTopics),
    ...groupRows('partitions', usedPartitions),
    [
      'lag, records',
      then(records, (client) => commitOffsets(client, 'idle', startsOf(['topic-0'], 1))),
      'lag idle',
      many,
    ],
    [
      'waitForNoLag of all, topics',
      then(usedTopics, startConsumer, 'waitForNoLag app'),
      'waitForAllGroups',
    ],
    ...stateRows('records', records),
    ...stateRows('topics', usedTopics),
    ...stateRows('partitions', usedPartitions),
    ...stateRows('groups', then(groups, 'texts 1 8 8 0')),
    ['reset, unused topics', topics, 'reset'],
    ['reset, undeclared topics', newTopics, 'reset'],
    [
      'reset, seed',
      { ...records, before: [startSeeded, 'texts 1 8 8 0', 'produce seeded'] },
      'reset',
    ],
    ['declareCurrentTopics', newTopics, 'declareCurrent'],
    ['requests', requests, 'requests', n],
    ['findings', then(usedTopics, startConsumer, 'waitForNoLag app'), 'findings'],
    ['save a trace', then(traced, 'produce topic-0'), 'saveTrace'],
    ['advance the clock by a day', usedTopics, `advance ${DAY_MS}`],
    ['restartBroker', usedTopics, 'restartBroker 1'],
    ['stopBroker, cluster', cluster, 'stopBroker 2'],
    ['restartBroker, cluster', cluster, 'restartBroker 2'],
    ['moveLeader', then(cluster, 'moveLeader topic-0 1'), 'moveLeader topic-0 2'],
  ]
}

async function measure(stage: Stage, driver: Driver, [, scene, step, result]: Row): Promise<Cost> {
  const stops: (() => Promise<unknown>)[] = []
  const connect = async (): Promise<Client> => {
    const [address] = (await driver.call('servers')).split(',')
    const client = await stage.connect('app', Number(address.split(':')[1]))
    stops.push(() => client.close())
    return client
  }
  try {
    for (const one of scene.before) {
      const stop = await (typeof one === 'string' ? driver.call(one) : one(await connect(), driver))
      if (typeof stop === 'function') stops.push(stop as () => Promise<unknown>)
    }
    const client = scene.meanwhile && (await connect())
    const callerCpu = startCpuTimer([driver.pid])
    const brokerCpu = startCpuTimer(childrenOf(driver.pid))
    const startedAt = performance.now()
    const [actual] = await Promise.all([driver.call(step), scene.meanwhile?.(client, driver)])
    const seconds = (performance.now() - startedAt) / 1000
    if (result !== undefined) assert.equal(Number(actual), result)
    return { seconds, cpuSeconds: callerCpu(), brokerCpuSeconds: brokerCpu() }
  } finally {
    for (const stop of stops.toReversed()) await stop()
    if (!driver.hasExited) await driver.call('stop')
  }
}

/** Sends each record in a request of its own. The keys count from `first`. */
function sendSlowly(count: number, first = 0): Application {
  return async (client) => {
    for (let i = first; i < first + count; i++) {
      await produce(client, 'topic-0', [{ key: Buffer.from(`${i}-`), value: Buffer.from('value') }])
      await sleep(ARRIVAL_INTERVAL_MS)
    }
  }
}

/** Reads and commits all topics in the group 'app'. */
const startConsumer: Application = async (client) => {
  const consumer = new Consumer({
    client,
    codecs: new Codecs(),
    groupId: 'app',
    reset: () => 'earliest',
    fetchMaxWaitMs: 100,
  })
  consumer.subscribe((name) => name.startsWith('topic-'))
  const stopping = new AbortController()
  const running = (async () => {
    while (!stopping.signal.aborted) {
      const polled = await consumer.poll({ timeoutMs: 100 })
      if (polled.length > 0) await consumer.commit()
    }
  })()
  return async () => {
    stopping.abort()
    await running.finally(() => consumer.close())
  }
}

const registerSchema: Application = async (_, driver) => {
  const fields = times(3, (i) => ({ name: `field${i}`, type: 'int' }))
  const schema = JSON.stringify({ type: 'record', name: 'Row', fields })
  const response = await fetch(`${await driver.call('registry')}/subjects/topic-0-value/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema }),
  })
  assert.equal(response.status, 200, await response.text())
}
