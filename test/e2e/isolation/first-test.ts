// Generates test A: random uses of the fixture, cut off at a random point. README.md lists the
// steps that are left out because an application would not survive them without a reset either.
import kafkajs from 'kafkajs'
import type { FaultRule, TestKafka } from '../../../src/testing/index.ts'
import { sleep } from '../../support/until.ts'
import { type Draw, drawFor } from './draw.ts'
import type { Scenario } from './scenarios.ts'
import { callRegistry, transact, withAdmin, withDevice } from './side-clients.ts'

export interface Step {
  readonly text: string
  /** Whether the step writes to the application's input topic. */
  readonly isInput?: boolean
  run(kafka: TestKafka): unknown
}

/** The scenario, and the effects of the steps so far. */
interface Context {
  readonly scenario: Scenario
  readonly draw: Draw
  readonly stopped: Set<number>
  readonly deleted: Set<string>
  inputs: number
  /** Faults and hazards would also block the test's own producer. */
  hasFaults: boolean
}

/** Returns nothing if the step is impossible after the earlier steps. */
type Generator = (context: Context) => Step | undefined

const MAX_STEPS = 7
/** Limits the application's backlog, because a reset waits for it only for a limited time. */
const MAX_INPUTS = 6

/** Each kind of step, with its weight. */
const GENERATORS = {
  produce: [6, produce],
  wait: [3, wait],
  fault: [5, fault],
  hazard: [1, hazard],
  clock: [2, advanceClock],
  transaction: [2, transaction],
  broker: [2, stopOrRestart],
  leader: [2, moveLeader],
  delete: [2, deleteTopic],
  topic: [1, changeTopic],
  schema: [2, changeSchemas],
  mqtt: [1, publish],
} satisfies Record<string, [number, Generator]>

export const STEP_KINDS = Object.keys(GENERATORS)

export function generateFirstTest(
  scenario: Scenario,
  seed: number,
  maxHandlerMs: number,
  without: readonly string[] = [],
): Step[] {
  const draw = drawFor('a', seed, maxHandlerMs)
  const context: Context = {
    scenario,
    draw,
    stopped: new Set(),
    deleted: new Set(),
    inputs: 0,
    hasFaults: false,
  }
  const kinds = STEP_KINDS.flatMap((kind) => Array<string>(GENERATORS[kind][0]).fill(kind))
  const chosen = Array.from({ length: draw.between(1, MAX_STEPS) }, () => draw.pick(kinds))
  chosen.splice(draw.between(0, chosen.length), 0, 'produce')
  const steps = chosen.flatMap((kind): Step[] => {
    const isAvailable = context.stopped.size < scenario.brokers / 2
    if (without.includes(kind) || (!isAvailable && kind !== 'broker')) return []
    return GENERATORS[kind][1](context) ?? []
  })
  if (draw.chance(0.25)) return steps
  const ms = draw.between(1, 20 + 2 * maxHandlerMs)
  return [...steps, { text: `sleep ${ms} ms`, run: () => sleep(ms) }]
}

function takeInputs(context: Context) {
  if (context.deleted.has(context.scenario.input)) return []
  const count = Math.min(context.draw.between(1, 3), MAX_INPUTS - context.inputs)
  context.inputs += count
  return context.draw.orders(count)
}

function produce(context: Context): Step | undefined {
  const records = takeInputs(context)
  if (records.length === 0) return undefined
  return {
    text: `produce ${records.map(({ value }) => value).join(' ')}`,
    isInput: true,
    run: (kafka) => kafka.produce(context.scenario.input, ...records),
  }
}

function wait({ scenario, draw, inputs }: Context): Step | undefined {
  if (inputs === 0) return undefined
  const { group, output } = draw.pick(scenario.services)
  const isForLag = scenario.commits && draw.chance(0.4)
  const timeoutMs = isForLag && draw.chance(0.2) ? 5500 : 300
  return {
    text: `wait up to ${timeoutMs} ms for ${isForLag ? `no lag of ${group}` : output}`,
    run: (kafka) =>
      (isForLag
        ? kafka.waitForNoLag(group, { timeoutMs })
        : kafka.waitFor(output, () => true, { timeoutMs })
      ).catch((error) => {
        if (error.name !== 'WaitTimeout') throw error
      }),
  }
}

function fault(context: Context): Step | undefined {
  const { draw, scenario } = context
  const coordinatorApis = (
    {
      classic: ['OffsetCommit', 'Heartbeat'],
      consumer: ['OffsetCommit', 'ConsumerGroupHeartbeat'],
      share: ['ShareGroupHeartbeat'],
      streams: ['OffsetCommit', 'StreamsGroupHeartbeat'],
      manual: [],
      transactional: ['TxnOffsetCommit', 'EndTxn', 'Heartbeat'],
    } as const
  )[scenario.mode]
  const fetch = scenario.mode === 'share' ? 'ShareFetch' : 'Fetch'
  const api = draw.pick<FaultRule['api']>(['Produce', 'Produce', fetch, fetch, ...coordinatorApis])
  const error =
    api === 'Produce'
      ? draw.pick(['NOT_ENOUGH_REPLICAS', 'NOT_LEADER_OR_FOLLOWER'])
      : api === fetch
        ? 'NOT_LEADER_OR_FOLLOWER'
        : draw.pick(['COORDINATOR_LOAD_IN_PROGRESS', 'NOT_COORDINATOR'])
  const rule: FaultRule = {
    api,
    ...draw.pick([{ times: 1 }, { times: 2 }, { nth: 2 }]),
    then: draw.pick([
      { error },
      { error },
      { delay: draw.pick(['100ms', '1m']) },
      { throttle: '100ms' },
      'hang',
      'disconnect',
      'dropReply',
    ]),
  }
  if (!survivesFault(scenario, rule)) return undefined
  context.hasFaults = true
  return { text: `fault ${JSON.stringify(rule)}`, run: (kafka) => kafka.faults.add(rule) }
}

function survivesFault(scenario: Scenario, { api, then }: FaultRule): boolean {
  const error = typeof then === 'object' && 'error' in then ? then.error : undefined
  const closes = then === 'disconnect' || then === 'dropReply'
  if (api === 'Heartbeat') {
    return scenario.client !== 'aiokafka' || error !== 'COORDINATOR_LOAD_IN_PROGRESS'
  }
  if (scenario.client === 'kafkajs' && api === 'EndTxn') return !closes && error === undefined
  return !closes || api === 'Fetch' || canProducerReconnect(scenario)
}

function canProducerReconnect({ client, mode }: Scenario): boolean {
  return client !== 'confluent-python' || mode !== 'transactional'
}

function mayBeInTransaction({ scenario, inputs }: Context): boolean {
  return scenario.mode === 'transactional' && inputs > 0
}

function hazard(context: Context): Step | undefined {
  const kind = context.draw.pick(['redeliver', 'lost-ack', 'skew', 'gaps', 'duplicates'])
  if (kind === 'lost-ack' && !canProducerReconnect(context.scenario)) return undefined
  const { input, output } = context.scenario.services[0]
  const topic = kind === 'lost-ack' ? output : input
  context.hasFaults = true
  return { text: `hazard ${kind} on ${topic}`, run: (kafka) => kafka.hazards.add(kind, { topic }) }
}

function advanceClock(context: Context): Step {
  const { scenario, draw } = context
  const drawn = mayBeInTransaction(context) ? '1s' : draw.pick(['1s', '10m', '2h', '8d'])
  const sessions = draw.chance(0.2) && canProducerReconnect(scenario)
  // A cluster replays all its heartbeats of that time, which would stall the other scenarios.
  const by = sessions && scenario.brokers > 1 && drawn !== '1s' ? '1m' : drawn
  return {
    text: `advance the clock by ${by}${sessions ? ' with sessions' : ''}`,
    run: (kafka) => kafka.clock.advance(by, { sessions }),
  }
}

function transaction(context: Context): Step | undefined {
  const { draw, scenario, deleted, hasFaults } = context
  const isInput = draw.chance(0.6)
  const topic = isInput ? scenario.input : 'notes'
  if (hasFaults || deleted.has(topic)) return undefined
  const records = isInput ? takeInputs(context) : draw.orders(1)
  if (records.length === 0) return undefined
  const end = draw.pick(['commit', 'abort', 'leave open', 'leave open'])
  return {
    text: `transaction on ${topic}, ${end}: ${records.map(({ value }) => value).join(' ')}`,
    isInput,
    run: (kafka) => transact(kafka, topic, records, end),
  }
}

function stopOrRestart(context: Context): Step | undefined {
  const { scenario, draw, stopped } = context
  if (!canProducerReconnect(scenario)) return undefined
  if (scenario.client === 'kafkajs' && mayBeInTransaction(context)) return undefined
  const id = draw.between(1, scenario.brokers)
  if (stopped.delete(id) || draw.chance(0.3)) {
    return { text: `restart broker ${id}`, run: (kafka) => kafka.restartBroker(id) }
  }
  stopped.add(id)
  return { text: `stop broker ${id}`, run: (kafka) => kafka.stopBroker(id) }
}

function moveLeader({ scenario, draw, stopped, deleted }: Context): Step | undefined {
  const topic = draw.pick([scenario.input, scenario.input, 'invoices', 'notes'])
  const partition = topic === 'invoices' ? 0 : draw.between(0, 1)
  const to = draw.between(1, 3)
  if (scenario.brokers === 1 || stopped.has(to) || deleted.has(topic)) return undefined
  return {
    text: `move the leader of ${topic}-${partition} to ${to}`,
    run: (kafka) => kafka.moveLeader(topic, partition, to),
  }
}

function deleteTopic({ scenario, draw, deleted }: Context): Step | undefined {
  const { client, mode, variant, input } = scenario
  const keepsInputId = client === 'franz-go' || (client === 'java' && mode === 'transactional')
  const topic = draw.pick([
    'notes',
    ...(variant === 'bare' ? [] : ['customers']),
    ...(keepsInputId ? [] : [input]),
    ...(client === 'franz-go' ? [] : ['invoices']),
  ])
  if (deleted.has(topic)) return undefined
  deleted.add(topic)
  return {
    text: `delete topic ${topic}`,
    run: (kafka) => withAdmin(kafka, (admin) => admin.deleteTopics({ topics: [topic] })),
  }
}

function changeTopic({ draw, deleted, stopped }: Context): Step | undefined {
  if (deleted.has('notes') || stopped.size > 0) return undefined
  const name = `extra-${draw.between(0, 999)}`
  const topicPartitions = [{ topic: 'notes', count: 3 }]
  const configEntries = [{ name: 'retention.ms', value: '1000' }]
  const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: 'notes', configEntries }]
  return draw.pick<Step>([
    { text: `create topic ${name}`, run: (kafka) => kafka.createTopic(name, 2) },
    { text: `produce to the new topic ${name}`, run: (kafka) => kafka.produce(name, 'a') },
    {
      text: 'add a partition to notes',
      run: (kafka) => withAdmin(kafka, (admin) => admin.createPartitions({ topicPartitions })),
    },
    {
      text: 'change retention.ms of notes',
      run: (kafka) =>
        withAdmin(kafka, (admin) => admin.alterConfigs({ validateOnly: false, resources })),
    },
  ])
}

function changeSchemas({ scenario, draw, deleted }: Context): Step | undefined {
  if (scenario.variant === 'bare' || deleted.has('customers')) return undefined
  const fields = [{ name: 'name', type: 'string', default: '' }]
  const schema = JSON.stringify({ type: 'record', name: 'Customer', fields })
  const call = (method: string, path: string, body?: object): Step => ({
    text: `registry ${method} ${path}`,
    run: (kafka) => callRegistry(kafka, method, path, body),
  })
  const record = { key: 'alice', value: { name: 'Changed' }, valueSchema: 'customers-value' }
  return draw.pick<Step>([
    call('POST', '/subjects/notes-value/versions', { schema }),
    call('POST', '/subjects/customers-value/versions', { schema }),
    call('DELETE', '/subjects/customers-value'),
    call('PUT', '/config', { compatibility: 'NONE' }),
    { text: 'overwrite a seeded key', run: (kafka) => kafka.produce('customers', record) },
  ])
}

function publish({ scenario, draw }: Context): Step | undefined {
  if (scenario.variant === 'bare') return undefined
  const options = { qos: draw.pick([0, 1, 2]), retain: draw.chance(0.6) }
  return {
    text: `publish over MQTT to an offline subscriber ${JSON.stringify(options)}`,
    async run(kafka) {
      await withDevice(kafka, 'display', (one) => one.subscribeAsync('meters/#', { qos: 1 }))
      await withDevice(kafka, 'meter', (one) => one.publishAsync('meters/a', 'a', options))
    },
  }
}
