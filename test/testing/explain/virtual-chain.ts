// Runs the services of a plan on virtual time, with Samsa's own client.
import { Codecs } from '../../../protocol/records/index.ts'
import { Client } from '../../../src/client/client.ts'
import { Consumer } from '../../../src/client/consumer/consumer.ts'
import { partitionOfKey } from '../../../src/client/partitioner.ts'
import { produce } from '../../../src/client/producer/produce.ts'
import { TransactionalProducer } from '../../../src/client/producer/transactional-producer.ts'
import { ConsumerTracker } from '../../../src/diagnostics/consumers/tracker.ts'
import { Journal } from '../../../src/testing/clients/journal.ts'
import { explainWait } from '../../../src/testing/explain/explanation.ts'
import type { Goal } from '../../../src/testing/explain/headline.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'
import { outcomeOf } from './outcome.ts'
import {
  DROPPED_KEY,
  MAX_MESSAGE_BYTES,
  type Outcome,
  type Plan,
  type Service,
  typo,
} from './planted.ts'

const WAIT_MS = 4000
const RETRY_MS = 100
const SETTINGS = [
  'group.initial.rebalance.delay.ms=0',
  'transaction.state.log.num.partitions=1',
  `message.max.bytes=${MAX_MESSAGE_BYTES}`,
]

export class VirtualChain {
  journal!: Journal
  harness!: BrokerHarness
  /** Whether a service has dropped a record on purpose. */
  hasDropped = false
  readonly #initialEnds = new Map<string, number>()
  #topics: readonly string[] = []
  #partitions = 1

  static async start(topics: readonly string[], partitions = 1): Promise<VirtualChain> {
    const chain = new VirtualChain()
    const interceptor = { arrived: (arrived) => chain.#intercept(arrived) }
    chain.harness = await BrokerHarness.start({ set: SETTINGS, interceptor })
    chain.journal = new Journal(new ConsumerTracker(chain.harness.clock))
    chain.#topics = topics
    chain.#partitions = partitions
    const wanted = topics.map((name) => ({ name, numPartitions: partitions }))
    await chain.run(createTopics(chain.client('samsa-testing'), wanted))
    return chain
  }

  readonly #logOf = (topic: string, index: number) =>
    this.harness.parts!.partitions.get(topic, index)

  #intercept(arrived) {
    const { api, request, clientId } = arrived
    if (this.journal === undefined || api.name === 'ApiVersions') return null
    const { tracker } = this.journal
    const isInside = clientId === 'samsa-testing'
    const isTracked = !isInside && api.name !== 'Produce' && tracker.arrived(arrived, api, request)
    const noted = isInside
      ? this.journal.observeInside(arrived, this.#logOf)
      : this.journal.observe(arrived, this.#logOf)
    const response = (sent) => {
      if (isTracked) tracker.responded(arrived, api, request, sent)
      noted?.(sent)
      return sent
    }
    return { response }
  }

  client(clientId = 'samsa'): Client {
    const { network, clock } = this.harness
    return new Client({ network, clock, clientId, bootstrap: [{ host: '127.0.0.1', port: 9092 }] })
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 20) {
      this.harness.advance(20)
      await new Promise(setImmediate)
    }
  }

  async run<Value>(work: Promise<Value>): Promise<Value> {
    const state = { isDone: false }
    void Promise.allSettled([work]).then(() => (state.isDone = true))
    while (!state.isDone) await this.pass(1)
    return work
  }

  write(topic: string, ...keys: string[]) {
    const records = keys.map((key) => ({ key: Buffer.from(key), value: Buffer.from('{}') }))
    return this.run(produce(this.client('samsa-testing'), topic, records))
  }

  /** Like a reset to a saved state: the records so far become those of the set-up. */
  reset(): void {
    for (const topic of this.#topics) {
      for (let index = 0; index < this.#partitions; index++)
        this.#initialEnds.set(`${topic}-${index}`, this.#logOf(topic, index)!.highWatermark)
    }
    this.journal.clear(this.journal.now())
  }

  get source() {
    return {
      journal: this.journal,
      logOf: this.#logOf,
      exists: (topic: string) => this.#topics.includes(topic),
      initialEnds: this.#initialEnds,
      shareStartOf: () => undefined,
    }
  }

  async failedWait(goal: Goal = { topic: 'invoices' }): Promise<string> {
    await this.pass(WAIT_MS)
    const { headline, links } = explainWait(this.source, goal)
    return ['The wait timed out.', ...headline, ...links].join('\n')
  }

  /** Starts a service, which runs until the test abandons the virtual clock. */
  serve(service: Service, commits: Plan['commits'] = 'manual'): void {
    const { group, clientId, input, mistake } = service
    const client = this.client(clientId)
    const consumer = new Consumer({
      client,
      groupId: group,
      codecs: new Codecs(),
      onlyCommitted: true,
      reset: () => (mistake === 'latest' ? 'latest' : 'earliest'),
      autoCommitIntervalMs: commits === 'auto' ? 5000 : undefined,
    })
    consumer.subscribe([mistake === 'input-typo' ? typo(input) : input])
    const handle = this.#handler(service)
    const loop = async () => {
      for (;;) {
        for (const { topic, partition, records } of await consumer.poll({ timeoutMs: 500 })) {
          for (const { key, offset } of records) {
            if (await handle(String(key))) {
              if (commits === 'manual')
                await consumer.commit([{ topic, partition, offset: offset + 1 }])
              continue
            }
            if (mistake === 'crashes') return consumer.close().then(() => client.close())
            await client.sleep(RETRY_MS)
            consumer.seek({ topic, partition }, offset)
            break
          }
        }
      }
    }
    void loop()
  }

  /** The handler resolves with false if it fails. */
  #handler({ group, clientId, input, output, mistake: planted, handledErrors, drops }: Service) {
    const client = this.client(clientId)
    let failures = 0
    return async (key: string): Promise<boolean> => {
      const mistake = key === '7' || planted === 'output-typo' ? planted : undefined
      if (key === '7' && failures++ < handledErrors) return false
      if (mistake === 'throws' || mistake === 'crashes') return false
      if (mistake === 'hangs') await new Promise(() => undefined)
      if (mistake === 'skips' || output === undefined) return true
      const record = {
        key: Buffer.from(mistake === 'wrong-key' ? '8' : key),
        value: Buffer.alloc(mistake === 'too-large' ? 2 * MAX_MESSAGE_BYTES : 2, '1'),
      }
      if (key === DROPPED_KEY && drops !== undefined) {
        if (drops.topic !== undefined) await produce(client, drops.topic, [record])
        this.hasDropped = true
        return true
      }
      if (mistake?.endsWith('transaction')) {
        const producer = await TransactionalProducer.open({
          client,
          transactionalId: `${group}-tx`,
        })
        const partition = partitionOfKey(record.key, this.#partitions)
        await new Promise((sent) =>
          producer.send(output, { ...record, timestamp: 1, partition }, sent),
        )
        if (mistake === 'aborted-transaction') await producer.abort()
        return true
      }
      const topic =
        { 'dead-letter': `${input}-dlq`, 'output-typo': typo(output) }[mistake!] ?? output
      await produce(client, topic, [record]).catch(() => undefined)
      return true
    }
  }
}

/** Runs a plan until its wait has failed. */
export async function failureOf(plan: Plan): Promise<Outcome> {
  const { services, culprit, commits } = plan
  const chain = await VirtualChain.start(plan.topics, plan.partitions)
  const startsLate = culprit.mistake === 'latest' || culprit.mistake === 'not-started'
  for (const one of services) if (one !== culprit || !startsLate) chain.serve(one, commits)
  await chain.pass(1000)
  if (plan.hasEarlierTest) {
    await chain.write('orders', '1')
    await chain.pass(1000)
    chain.reset()
  }
  for (const keys of plan.writes) await chain.write('orders', ...keys)
  if (culprit.mistake === 'latest') {
    await chain.pass(1000)
    chain.serve(culprit, commits)
  }
  const message = await chain.failedWait({ topic: 'invoices', ...(plan.namesKey && { key: '7' }) })
  const { hasDropped } = chain
  return chain.run(outcomeOf(plan, chain.client('samsa-testing'), { message, hasDropped }))
}
