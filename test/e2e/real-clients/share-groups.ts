// Checks a share group of Java's KafkaShareConsumer under load, while members are killed and
// records are released and rejected at random. Every record must end up accepted or archived. No
// record may be redelivered after its acceptance was confirmed, and the records that no member can
// process must be in the dead letter topic.
import path from 'node:path'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { hostPort } from '../apache-kafka/apache.ts'
import type { Cluster, Endpoint } from '../apache-kafka/cluster.ts'
import { apacheLibs, requireTool } from '../apache-kafka/libs.ts'
import { programOutput } from '../../support/program.ts'
import { sleep, until } from '../../support/until.ts'
import { send, createTopics, list } from './single-requests.ts'
import { Child } from './child.ts'
import { JVM } from './toolbox.ts'
import type { Check, Trial } from './trial.ts'

export const TOPIC = 'work'
export const GROUP = 'workers'
const DEAD_LETTERS = 'dlq.work'
const PARTITIONS = 4
const MEMBERS = 3
/** One in this many records cannot be processed by any member. */
const BAD_ONE_OF = 500
const CONFIG = {
  'errors.deadletterqueue.auto.create.topics.enable': 'true',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'group.share.min.record.lock.duration.ms': '1000',
}
const OF_GROUP = {
  'share.auto.offset.reset': 'earliest',
  'share.record.lock.duration.ms': '5000',
  'errors.deadletterqueue.topic.name': DEAD_LETTERS,
  'errors.deadletterqueue.copy.record.enable': 'true',
}

export const shareGroups: Check = {
  name: 'share-groups',
  about: 'Java share consumers are killed, release and reject; nothing is lost or done twice',
  async run(trial) {
    requireTool('java', ['-version'])
    const count = trial.isFull ? 100_000 : 20_000
    const broker = await trial.broker({ config: CONFIG })
    await prepareGroup(broker.bootstrap)
    const members = await work(trial, broker, count)
    const story = storyOf(members)
    trial.expect('no record comes again whose acceptance was confirmed', story.again.length === 0, [
      story.again.length,
      story.again.slice(0, 10),
    ])
    const letters = await valuesOf(broker, DEAD_LETTERS)
    const bad = Array.from({ length: count / BAD_ONE_OF }, (_, i) => `bad ${i * BAD_ONE_OF}`)
    const missing = bad.filter((value) => !letters.has(value))
    trial.equal('records of no use are in the dead letter topic', missing.slice(0, 10), [])
    trial.figure('accepted and confirmed', story.accepted)
    trial.figure('deliveries', story.deliveries)
    trial.figure('members killed', members.length - MEMBERS)
    trial.figure('dead letters', letters.size)
  },
}

async function prepareGroup(at: Endpoint): Promise<void> {
  const featureUpdates = [{ feature: 'share.version', maxVersionLevel: 2, upgradeType: 1 }]
  await send(at, 'UpdateFeatures', 1, { featureUpdates, timeoutMs: 10_000 })
  await createTopics(at, [TOPIC], PARTITIONS)
  await configureGroup(at, OF_GROUP)
}

export async function configureGroup(
  at: Endpoint,
  settings: Readonly<Record<string, string>>,
): Promise<void> {
  const configs = Object.entries(settings).map(([name, value]) => ({
    name,
    configOperation: 0,
    value,
  }))
  const resources = [{ resourceType: 32, resourceName: GROUP, configs }]
  const response = await send(at, 'IncrementalAlterConfigs', 1, { resources, validateOnly: false })
  const rejected = list(response, 'responses').filter(({ errorCode }) => errorCode !== 0)
  if (rejected.length > 0) throw new Error(`settings refused: ${JSON.stringify(rejected)}`)
}

/**
 * Runs the workload until every record is accepted or archived. Returns all members, including the
 * killed ones.
 */
async function work(trial: Trial, broker: Cluster, count: number): Promise<Child[]> {
  const random = seededRandom(Number(trial.settings.get('seed') ?? 1))
  const program = path.resolve('test/e2e/real-clients/java/ShareMember.java')
  const libs = path.join(apacheLibs(KAFKA_VERSION), '*')
  const members: Child[] = []
  const join = (): void => {
    const seed = String(members.length)
    const args = [...JVM, '-cp', libs, program, hostPort(broker.bootstrap), TOPIC, GROUP, seed]
    members.push(new Child(trial, `member ${members.length}`, 'java', args))
  }
  for (let i = 0; i < MEMBERS; i++) join()
  await Promise.all(members.map((member) => member.first('subscribed')))
  await produce(broker, count)
  const living = (): Child[] => members.filter((member) => !member.hasEnded())
  const kills = trial.isFull ? 12 : 4
  for (let i = 0; i < kills; i++) {
    await sleep(1000 + randomBelow(random, 2000))
    await living()[randomBelow(random, living().length)]!.kill()
    join()
  }
  await until('each record to be accepted or given up', 180_000, async () => {
    const dead = living().length < MEMBERS
    if (dead) throw new Error(members.map((member) => member.complaints()).join('\n'))
    await sleep(500)
    return (await unsettled(broker.bootstrap)) === 0
  })
  trial.expect('each record ends accepted or given up', true)
  for (const member of living()) await member.kill()
  return members
}

/** Returns the group's total lag as its coordinator reports it, or Infinity if it is unknown. */
async function unsettled(at: Endpoint): Promise<number> {
  const groups = [{ groupId: GROUP, topics: null }]
  const response = await send(at, 'DescribeShareGroupOffsets', 1, { groups })
  const topics = list(list(response, 'groups')[0]!, 'topics')
  const partitions = topics.flatMap((topic) => list(topic, 'partitions'))
  if (partitions.length < PARTITIONS) return Infinity
  const lags = partitions.map(({ lag }) => Number(lag))
  return lags.some((lag) => lag < 0) ? Infinity : lags.reduce((sum, lag) => sum + lag, 0)
}

async function produce(broker: Cluster, count: number): Promise<void> {
  const lines = Array.from(
    { length: count },
    (_, i) => `${i % BAD_ONE_OF === 0 ? 'bad' : 'good'} ${i}`,
  )
  const args = ['-b', hostPort(broker.bootstrap), '-P', '-t', TOPIC, '-p', '-1']
  await programOutput('kcat', args, { input: `${lines.join('\n')}\n` })
}

async function valuesOf(broker: Cluster, topic: string): Promise<ReadonlySet<string>> {
  const args = ['-b', hostPort(broker.bootstrap), '-C', '-t', topic, '-e', '-q', '-o', 'beginning']
  return new Set((await programOutput('kcat', args)).trimEnd().split('\n'))
}

export type Place = readonly [partition: number, offset: number]

/**
 * Summarizes the members' events. It compares their timestamps, which all come from this machine's
 * clock, to find records that were redelivered after their acceptance was confirmed.
 */
export function storyOf(members: readonly Child[]) {
  const confirmedAt = new Map<string, number>()
  for (const { at, records } of members.flatMap((member) => member.of('accepted'))) {
    for (const place of records as Place[]) confirmedAt.set(place.join(), at as number)
  }
  const again: string[] = []
  let deliveries = 0
  for (const { at, records } of members.flatMap((member) => member.of('taken'))) {
    for (const [partition, offset] of records as Place[]) {
      deliveries++
      const confirmed = confirmedAt.get(`${partition},${offset}`) ?? Infinity
      if ((at as number) > confirmed) again.push(`${partition},${offset}`)
    }
  }
  return { accepted: confirmedAt.size, deliveries, again }
}
