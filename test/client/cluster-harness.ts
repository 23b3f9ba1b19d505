// Runs a cluster on virtual time, with helpers for the admin operations that disrupt clients.
import assert from 'node:assert/strict'
import { AlterClientQuotas } from '../../protocol/api/49-alter-client-quotas.ts'
import { Client, type ClientOptions, produce, type Producer } from '../../src/client/index.ts'
import { clientPort, type ClusterOptions } from '../../src/simulation/cluster.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { deleteTopics } from '../../src/client/admin/topics.ts'

export interface Outcome {
  readonly error: Error | null
  readonly partition: number | undefined
}

/** Node 1 is the only controller. Topics are not created on demand. */
export async function startHarness({ set = [], nodes = 1, ...options }: ClusterOptions = {}) {
  const usual = [
    'auto.create.topics.enable=false',
    'offsets.topic.replication.factor=1',
    'group.initial.rebalance.delay.ms=0',
  ]
  const cluster = await ClusterHarness.start({
    voters: 1,
    nodes,
    set: [...usual, ...set],
    ...options,
  })
  const { clock, wires } = cluster
  const bootstrap = [{ host: '127.0.0.1', port: clientPort(1) }]
  const newClient = (more: Partial<ClientOptions> = {}) =>
    new Client({ network: wires.shared, clock, bootstrap, ...more })
  const admin = newClient({ clientId: 'admin', prefersBootstrap: true })
  const pass = async <Value>(work: Promise<Value>, timeoutMs = 20_000) => {
    let isDone = false
    void Promise.allSettled([work]).then(() => (isDone = true))
    await cluster.until(() => isDone, timeoutMs)
    return work
  }
  return {
    cluster,
    admin,
    newClient,
    pass,
    /** Creates a topic with `count` partitions on node 1. */
    create: (name: string, count: number) =>
      cluster.createTopic(name, ...Array.from({ length: count }, () => [1])),
    remove: async (name: string) => {
      assert.equal((await pass(deleteTopics(admin, [name])))[0]!.errorCode, 0)
    },
    /** Writes each character of `values` as a record. */
    write: (topic: string, values: Iterable<string>, partition = 0) => {
      admin.invalidateTopic(topic)
      const records = Array.from(values, (one) => ({
        key: null,
        value: Buffer.from(one),
        partition,
      }))
      return pass(produce(admin, topic, records))
    },
    /** Sets a quota for the default client id of these tests; null removes it. */
    setQuota: async (key: string, value: number | null) => {
      const entity = [{ entityType: 'client-id', entityName: 'samsa' }]
      const entries = [{ entity, ops: [{ key, value: value ?? 0, remove: value === null }] }]
      await pass(admin.send(AlterClientQuotas, { entries, validateOnly: false }))
    },
  }
}

export function send(
  producer: Producer,
  topic: string,
  { key = null, value, partition }: { key?: string | null; value: string; partition?: number },
): Promise<Outcome> {
  const bytes = { key: key === null ? null : Buffer.from(key), value: Buffer.from(value) }
  return new Promise((resolve) => {
    const record = { timestamp: 1, ...bytes, partition: partition ?? null }
    producer.send(topic, record, (error, _offset, at) => resolve({ error, partition: at }))
  })
}
