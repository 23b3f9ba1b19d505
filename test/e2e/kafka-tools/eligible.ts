// `npx tsx test/e2e/kafka-tools/eligible.ts` runs the same eligible leader replicas scenario (KIP-966) on
// three Apache Kafka brokers and then on three Samsa brokers. The responses must match, and each
// partition change that Apache Kafka writes must equal the one that Samsa's controller writes for
// the same event. `--write` saves Apache Kafka's metadata records as the golden file for
// `npm test`. Requires Java 25 and Maven.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { systemClock } from '../../../base/clock.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { DescribeTopicPartitions } from '../../../protocol/api/75-describe-topic-partitions.ts'
import { type Client, connectClient } from '../../../src/client/index.ts'
import { METADATA_DIRECTORY } from '../../../src/broker/controller/format.ts'
import { decodeRecord } from '../../../src/broker/controller/record-codec.ts'
import type { MetadataRecord } from '../../../src/broker/controller/records.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { scanMetadataLog } from '../../../src/broker/raft/scan.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { explain } from '../../broker/controller/explained.ts'
import { GOLDEN, linesOf } from '../../broker/controller/golden-records.ts'
import { until } from '../../support/until.ts'
import { compare, fail, finish } from './compare.ts'
import { type ComparedCluster, type Side, startComparedCluster } from './sides.ts'

const MIN = 'min.insync.replicas'
const [TOPIC, BROKER] = [2, 4]
/** Broker sessions expire after nine seconds, and the machine may be slow. */
const MAX_WAIT_MS = 180_000

const theirs = await lived('Apache')
const ours = await lived('Samsa')
const { compared, unexplained } = explain(theirs.records)
for (const text of unexplained) fail(`Apache Kafka writes ${text}`)
for (const what of ['responses', 'minimums'] as const) {
  compare(what, theirs[what].join('\n'), ours[what].join('\n'))
}
if (process.argv.includes('--write')) writeFileSync(GOLDEN, linesOf(theirs.records))
console.log(`${compared} changes of partitions compared`)
finish()

interface Told {
  readonly responses: readonly string[]
  /** Each min.insync.replicas value written to the metadata log, and each ClearElrRecord. */
  readonly minimums: readonly string[]
  readonly records: readonly MetadataRecord[]
}

async function lived(name: Side): Promise<Told> {
  const cluster = await startComparedCluster(name, '3.9')
  const responses: string[] = []
  await live(cluster, (line) => {
    process.stdout.write(`${name}: ${line}\n`)
    responses.push(line)
  })
  for (const id of [1, 2, 3]) await cluster.stop(id)
  const directory = path.join(cluster.dataDir(3), METADATA_DIRECTORY)
  const records = scanMetadataLog(nodeFileSystem(), directory).records.map(({ value }) => {
    const record = decodeRecord(value)
    if (typeof record === 'string') throw new Error(record)
    return record
  })
  return {
    responses,
    minimums: records.flatMap((record) => minimumIn(record) ?? []),
    records,
  }
}

function minimumIn({ name, value }: MetadataRecord): string | undefined {
  if (name === 'ClearElrRecord') return `cleared for '${value.topicName}'`
  if (name !== 'ConfigRecord' || value.name !== MIN) return undefined
  return `${value.value} for ${value.resourceType} '${value.resourceName}'`
}

async function live(cluster: ComparedCluster, tell: (line: string) => void): Promise<void> {
  const alter = async (resourceType: number, resourceName: string, value: string | null) => {
    const configs = [{ name: MIN, configOperation: value === null ? 1 : 0, value }]
    const resources = [{ resourceType, resourceName, configs }]
    const { responses } = await send(cluster, (client) =>
      client.send(IncrementalAlterConfigs, { resources, validateOnly: false }),
    )
    const { errorCode, errorMessage } = responses[0]!
    tell(`${MIN} of '${resourceName}' to ${value}: ${errorCode} ${errorMessage}`)
  }
  const waitForState = async (text: RegExp): Promise<void> => {
    let state = ''
    const matches = async () => text.test((state = await described(cluster, 'pair')))
    await until(() => `${text}. The last state was: ${state}`, MAX_WAIT_MS, matches, 200)
    tell(state)
  }
  const features = ['metadata.version', 'eligible.leader.replicas.version']
  const featureUpdates = features.map((feature, i) => {
    return { feature, maxVersionLevel: i === 0 ? 23 : 1, upgradeType: 1 }
  })
  const raised = await send(cluster, (client) => client.send(UpdateFeatures, { featureUpdates }))
  tell(`raised: ${raised.errorCode} ${raised.errorMessage}`)
  await alter(BROKER, '', null)
  await alter(BROKER, '1', '1')
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2] }]
  const manual = { numPartitions: -1, replicationFactor: -1, assignments }
  const topics = [
    { ...manual, name: 'pair', configs: [] },
    { ...manual, name: 'one', configs: [{ name: MIN, value: '1' }] },
  ]
  await send(cluster, (client) => client.send(CreateTopics, { topics }, { to: 'controller' }))
  await waitForState(/^1 leads, in sync 1,2;/)
  // The follower stops cleanly, and then the leader is killed. The follower is eligible to lead.
  await cluster.stop(2)
  await waitForState(/in sync 1; eligible 2;/)
  await cluster.kill(1)
  await cluster.start(2)
  await waitForState(/^2 leads/)
  await cluster.start(1)
  await waitForState(/in sync 1,2;/)
  // Both replicas are killed in turn. No leader is elected until the last leader is back.
  await cluster.kill(1)
  await waitForState(/in sync 2; eligible 1;/)
  await cluster.kill(2)
  await cluster.start(1)
  await waitForState(/^-1 leads/)
  await cluster.start(2)
  await waitForState(/^2 leads, in sync 1,2;/)
  // Changing min.insync.replicas clears the eligible leader replicas.
  await cluster.stop(1)
  await waitForState(/in sync 2; eligible 1;/)
  await alter(TOPIC, 'pair', '1')
  await waitForState(/in sync 2; eligible ;/)
  await alter(BROKER, '', '1')
  await cluster.start(1)
  await waitForState(/in sync 1,2;/)
}

async function described(cluster: ComparedCluster, name: string): Promise<string> {
  const response = await send(cluster, (client) =>
    client.send(DescribeTopicPartitions, { topics: [{ name }] }),
  )
  const [partition] = response.topics[0]?.partitions ?? []
  if (partition === undefined) return ''
  const { leaderId, isrNodes, eligibleLeaderReplicas, lastKnownElr } = partition
  const isr = isrNodes.toSorted((a, b) => a - b)
  return `${leaderId} leads, in sync ${isr}; eligible ${eligibleLeaderReplicas}; last ${lastKnownElr}`
}

/** Calls `run` with a client of any reachable broker, and retries errors until the timeout. */
async function send<T>(cluster: ComparedCluster, run: (client: Client) => Promise<T>): Promise<T> {
  const bootstrap = cluster.addresses.map((address) => {
    const [host, port] = address.split(':')
    return { host: host!, port: Number(port) }
  })
  const end = performance.now() + MAX_WAIT_MS
  for (;;) {
    let client: Client | undefined
    try {
      client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
      return await run(client)
    } catch (error) {
      if (performance.now() > end) throw error
      await pause(200)
    } finally {
      await client?.close()
    }
  }
}
