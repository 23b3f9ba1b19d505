// Runs every user of the client through a disturbance of a cluster. Each cell of this matrix must
// complete its work, or fail with a message that names the true cause. All cells of a disturbance
// run at the same time, once before it and once right after it.
import type { Clock } from '../../../base/clock.ts'
import { retry, sleep } from '../../../base/retry.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../../src/client/admin/topics.ts'
import { Client, produce } from '../../../src/client/index.ts'
import type { Network } from '../../../src/net/network.ts'
import { CELLS } from './cells.ts'
import { Scene } from './scene.ts'

/** Two brokers with `MATRIX_SETTINGS` and an authorizer. Broker 1 is the controller. */
export interface MatrixCluster {
  readonly clock: Clock
  readonly network: Network
  /** The port of broker 1. */
  readonly port: number
  kill(id: number): Promise<unknown>
  /** Resolves when the broker accepts requests. */
  start(id: number): Promise<unknown>
}

export const MATRIX_SETTINGS = [
  'allow.everyone.if.no.acl.found=true',
  'auto.create.topics.enable=false',
  'default.replication.factor=2',
  'group.initial.rebalance.delay.ms=0',
  'log.index.size.max.bytes=4096',
  'offsets.topic.num.partitions=1',
  'offsets.topic.replication.factor=2',
  'transaction.state.log.replication.factor=2',
  'transaction.state.log.min.isr=1',
  'transaction.state.log.num.partitions=1',
  'quota.window.num=2',
]

interface Disturbance {
  /** The replicas of partition 0 (default: 2 and 1). Broker 1 leads partition 1. */
  readonly replicas?: number[]
  /** The partitions of the input topic that get a record afterwards (default: 0 and 1). */
  readonly written?: number[]
  /** The cells that may fail, and what their message must say. */
  readonly mayFail?: { readonly cells: RegExp; readonly cause: RegExp }
  /** The cells that must finish before `end`, which then starts after `OUTAGE_MS`. */
  readonly unblocked?: RegExp
  begin(scene: Scene, topics: string[]): Promise<unknown>
  end?(scene: Scene): Promise<unknown>
}

/** Longer than the request timeout, and shorter than the delivery timeout. */
const OUTAGE_MS = 40_000
const QUOTAS = 'kafka configs --alter --entity-type clients'

export const DISTURBANCES: Readonly<Record<string, Disturbance>> = {
  'killed-leader': {
    // In ZooKeeper mode, a topic cannot be deleted while one of its replicas is down.
    mayFail: { cells: /seed/, cause: /deletion has not finished/ },
    begin: ({ cluster }) => cluster.kill(2),
    end: ({ cluster }) => cluster.start(2),
  },
  'offline-partition': {
    replicas: [2],
    written: [1],
    mayFail: {
      cells:
        /^(consume( --group)?|export|.*offsets|.*reset|REST produce|schema.*|seed.*|.*--once)$/,
      cause: /LEADER_NOT_AVAILABLE|no leader|deletion has not finished|in-0: .*may be down/,
    },
    unblocked:
      /--follow|--partition|describe|list|console-consumer|^console|^mirror$|perf|^produce$/,
    async begin(scene) {
      await scene.cluster.kill(2)
      await scene.until('an offline partition', async () => {
        const { topics } = await scene.admin.metadata([scene.input])
        return topics[0]!.partitions.some(({ leaderId }) => leaderId < 0)
      })
    },
    end: ({ cluster }) => cluster.start(2),
  },
  restart: {
    async begin(scene) {
      const { cluster, admin } = scene
      await Promise.all([cluster.kill(1), cluster.kill(2)])
      await Promise.all([cluster.start(1), cluster.start(2)])
      // A new controller in ZooKeeper mode announces the brokers before the topics. Running clients
      // must outlast that, but a new one cannot tell it from a missing topic.
      for (const to of [1, 2]) {
        await scene.until('the topics', async () => {
          const { topics } = await admin.send(Metadata, { topics: null }, { to })
          return topics.some(({ name }) => name === scene.input)
        })
      }
    },
  },
  quota: {
    async begin(scene) {
      const rates = (read, write) => `consumer_byte_rate=${read},producer_byte_rate=${write}`
      await scene.run(`${QUOTAS} --entity-name admin --add-config ${rates(1e9, 1e9)}`)
      await scene.run(`${QUOTAS} --entity-default --add-config ${rates(50_000, 1000)}`)
      for (let i = 0; i < 12; i++) await write(scene, 1, '.'.repeat(10_000))
    },
    end: (scene) =>
      scene.run(`${QUOTAS} --entity-default --delete-config consumer_byte_rate,producer_byte_rate`),
  },
  'partial-acls': {
    mayFail: {
      cells: /produce|streams|MQTT in|schema registry|seed/,
      cause: /AUTHORIZATION_FAILED|not authorized|permission WRITE/i,
    },
    async begin(scene) {
      const [add, { name, input }] = ['kafka acls --add --resource-pattern-type prefixed', scene]
      await scene.run(`groups reset ${name}-foreign --topic ${input} --to-earliest`)
      await scene.run(`${add} --group ${name}-foreign --allow-principal User:other`)
      await scene.run(`${add} --topic ${name} --allow-principal User:*`)
      await scene.run(`${add} --topic ${input} --deny-principal User:* --operation DescribeConfigs`)
      await scene.run(`${add} --topic ${name}-out --deny-principal User:* --operation Write`)
    },
    end: (scene) =>
      scene.run(
        `kafka acls --remove --force --resource-pattern-type any --group ${scene.name}-foreign`,
      ),
  },
  'added-partitions': {
    written: [0, 1, 2],
    mayFail: { cells: /schema registry/, cause: /has 3 partitions/ },
    begin: ({ admin }, topics) => increasePartitions(admin, topics, 3),
  },
  'recreated-topic': {
    async begin(scene, topics) {
      await deleteTopics(scene.admin, topics)
      await create(scene, topics, [2, 1])
    },
  },
}

/** Returns the outcome of each cell: 'completes', 'names the cause', or what went wrong. */
export async function runDisturbance(cluster: MatrixCluster, name: string) {
  const disturbance = DISTURBANCES[name]!
  const { replicas = [2, 1], written = [0, 1], mayFail, unblocked } = disturbance
  const { clock, network, port } = cluster
  const bootstrap = [{ host: '127.0.0.1', port }]
  const admin = new Client({ clock, network, bootstrap, clientId: 'admin' })
  const scene = new Scene(cluster, admin, name)
  const cells = Object.entries(CELLS)
  const outputOf = (cell: string) => `${name}-out-${cell.replaceAll(/\W+/g, '-')}`
  const writers = cells.filter(([, start]) => start.length > 1)
  const topics = [scene.input, ...writers.map(([cell]) => outputOf(cell))]
  const outcomes: Record<string, string> = {}
  try {
    await create(scene, topics, replicas)
    const rounds = await Promise.all(
      cells.map(async ([cell, start]) => start(scene, outputOf(cell))),
    )
    const before = await Promise.all([0, 1].map((one) => write(scene, one, `before-${one}`)))
    await Promise.all(rounds.map((round) => round(before)))
    await scene.until('full ISRs', async () => {
      const partitions = (await admin.metadata(null)).topics.flatMap((one) => one.partitions)
      return partitions.every((one) => one.isrNodes.length === one.replicaNodes.length)
    })
    await disturbance.begin(scene, topics)
    const after = written.map((one) => `after-${one}`)
    scene.inputWritten = Promise.all(written.map((one, i) => write(scene, one, after[i]!)))
    let isOver = false
    const all = Promise.all(
      cells.map(async ([cell], i) => {
        try {
          await rounds[i]!(after)
          outcomes[cell] = isOver && unblocked?.test(cell) ? 'was blocked' : 'completes'
        } catch (error) {
          const isTrue = mayFail?.cells.test(cell) && mayFail.cause.test(`${error}`)
          outcomes[cell] =
            isTrue && !`${error}`.includes('Timed out waiting for:')
              ? 'names the cause'
              : `${error}`
        }
      }),
    )
    await (unblocked === undefined ? all : sleep(clock, OUTAGE_MS))
    isOver = true
    await disturbance.end?.(scene)
    await all
  } finally {
    await scene.close()
  }
  return outcomes
}

export function isAcceptable(outcome: string): boolean {
  return outcome === 'completes' || outcome === 'names the cause'
}

async function create(scene: Scene, topics: string[], replicas: number[]): Promise<void> {
  const both = [replicas, [1, 2].slice(0, replicas.length)].map((brokerIds, partitionIndex) => ({
    partitionIndex,
    brokerIds,
  }))
  const compacted = {
    assignments: [both[0]!],
    configs: [{ name: 'cleanup.policy', value: 'compact' }],
  }
  let left = topics.map((name) => ({
    name,
    assignments: both,
    ...(name.endsWith('registry') && compacted),
  }))
  await scene.until('the new topics', async () => {
    const results = await createTopics(scene.admin, left)
    left = left.filter(({ name }) => results.find((one) => one.name === name)!.errorCode !== 0)
    return left.length === 0
  })
  // Each leader responds only when it knows the topic.
  for (const topic of topics) await scene.until(topic, async () => (await scene.read(topic)) === '')
}

async function write({ admin, input }: Scene, partition: number, text: string): Promise<string> {
  const attempt = async () => {
    await admin.metadata([input])
    await produce(admin, input, [{ key: Buffer.from('k'), value: Buffer.from(text), partition }])
  }
  await retry(admin.clock, attempt, { timeoutMs: 120_000 })
  return text
}
