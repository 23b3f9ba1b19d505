// Runs consumers of four client libraries in one group that uses the consumer protocol (KIP-848),
// while members and the broker are killed. Then tests a rolling migration from the classic protocol
// and back, and a single consumer-protocol member that joins a classic group and leaves.
import path from 'node:path'
import { KAFKA_RELEASE } from '../../../../base/kafka-version.ts'
import { hostPort } from '../../apache-kafka/apache.ts'
import type { Cluster } from '../../apache-kafka/cluster.ts'
import { stablePort } from '../../../support/port.ts'
import { send, createTopics, list } from '../single-requests.ts'
import { Child } from '../child.ts'
import { acknowledged } from '../ledger.ts'
import { PYTHON, requirePython } from '../prepare.ts'
import type { Check, Trial } from '../trial.ts'
import { sleep, until } from '../../../support/until.ts'
import {
  forgotten,
  type GroupMember,
  hasResumed,
  idsOf,
  installLibraries,
  killMember,
  LIBRARIES,
  type Library,
  partitionsOf,
  type Protocol,
  shared,
  startMember,
} from './members.ts'

const TOPIC = 'numbers'
const PARTITIONS = 12
const PER_SECOND = 400
/** This must outlast the session timeout, which is how a dead member is detected. */
const PATIENCE_MS = 120_000

export const groups: Check = {
  name: 'groups',
  about:
    'four client libraries in one group of the consumer protocol, kill -9, and a rolling change',
  async run(trial) {
    requirePython('confluent_kafka', 'python3-confluent-kafka')
    const only = trial.settings.get('scenario')
    const isWanted = (scenario: string): boolean => only === undefined || only === scenario
    // The producer would otherwise build up a backlog while the libraries are installed.
    installLibraries()
    const stage = await Stage.open(trial)
    if (isWanted('killed')) await killed(stage)
    if (isWanted('changed')) await changed(stage)
    if (isWanted('canary')) await canary(stage)
    await stage.close()
  },
}

interface Place {
  readonly port: number
  readonly dataDir: string
}

class Stage {
  readonly trial: Trial
  readonly #place: Place
  #broker: Cluster
  readonly #producer: Child

  private constructor(trial: Trial, place: Place, broker: Cluster) {
    this.trial = trial
    this.#place = place
    this.#broker = broker
    const program = path.resolve('test/e2e/real-clients/python/ledger.py')
    const words = [program, this.at(), TOPIC, String(PARTITIONS), String(PER_SECOND), 'none']
    this.#producer = new Child(trial, 'producer', PYTHON, words)
  }

  static async open(trial: Trial): Promise<Stage> {
    const place = { port: await stablePort(), dataDir: path.join(trial.directory(), 'data') }
    const broker = await trial.broker({ ...place, config: CONFIG })
    await createTopics(broker.bootstrap, [TOPIC], PARTITIONS)
    return new Stage(trial, place, broker)
  }

  at(): string {
    return hostPort(this.#broker.bootstrap)
  }

  start(library: Library, group: string, protocol: Protocol): GroupMember {
    return startMember(this.trial, library, { at: this.at(), group, topic: TOPIC, protocol })
  }

  async restartBroker(): Promise<void> {
    await this.#broker.kill()
    await sleep(500)
    this.#broker = await this.trial.broker({ ...this.#place, config: CONFIG })
  }

  /** Returns the group type that ListGroups reports. */
  async typeOf(group: string): Promise<unknown> {
    const response = await send(this.#broker.bootstrap, 'ListGroups', 5, {
      statesFilter: [],
      typesFilter: [],
    })
    return list(response, 'groups').find(({ groupId }) => groupId === group)?.['groupType']
  }

  /** Waits until all partitions are assigned to `members`, and each member has at least one. */
  async settled(members: readonly GroupMember[]): Promise<void> {
    const what = `${members.map(({ child }) => child.name).join(', ')} to share ${PARTITIONS}`
    await until(what, PATIENCE_MS, () => {
      const dead = members.find(({ child }) => child.hasEnded())
      if (dead !== undefined) throw new Error(`${dead.child.name}:\n${dead.child.complaints()}`)
      const sizes = members.map((member) => partitionsOf(member).size)
      return sizes.every((size) => size > 0) && sum(sizes) === PARTITIONS
    })
  }

  /**
   * Checks that every record acknowledged so far was consumed, that no partition had two owners at
   * once, and that no committed record was consumed again.
   */
  async judge(group: string, members: readonly GroupMember[]): Promise<void> {
    const promised = [...acknowledged(this.#producer)].map(([id]) => id)
    const missing = (): number[] => {
      const read = idsOf(members)
      return promised.filter((id) => !read.has(id))
    }
    await until('every record', PATIENCE_MS, () => missing().length === 0).catch(() => undefined)
    const { trial } = this
    trial.equal(`${group}: nothing is missing`, missing().slice(0, 5), [])
    if (missing().length > 0) {
      for (const { child } of members.filter(({ child }) => !child.hasEnded())) {
        const idleMs = Date.now() - Number(child.of('records').at(-1)?.['at'])
        trial.figure(`${group}: ms since ${child.name} received a record`, idleMs)
      }
    }
    trial.equal(`${group}: no partition had two members`, shared(members).slice(0, 5), [])
    const again = forgotten(members)
    trial.equal(`${group}: only records after the last commit came again`, again.slice(0, 5), [])
    trial.figure(`${group}: records`, promised.length)
  }

  async close(): Promise<void> {
    await this.#producer.signal('SIGTERM')
  }
}

const CONFIG = {
  'samsa.release.version': KAFKA_RELEASE,
  'group.consumer.min.session.timeout.ms': '6000',
  'group.consumer.session.timeout.ms': '6000',
  'group.consumer.min.heartbeat.interval.ms': '500',
  'group.consumer.heartbeat.interval.ms': '500',
}

async function killed(stage: Stage): Promise<void> {
  const group = 'killed'
  const members = LIBRARIES.map((library) => stage.start(library, group, 'consumer'))
  await stage.settled(members)
  stage.trial.equal(
    'the group is one of the consumer protocol',
    await stage.typeOf(group),
    'consumer',
  )
  let living = members.slice()
  for (const library of LIBRARIES) {
    const victim = living.find((member) => member.library === library)!
    await killMember(victim)
    const next = stage.start(library, group, 'consumer')
    members.push(next)
    living = [...living.filter((member) => member !== victim), next]
    await stage.settled(living)
    // After an assignment, Platformatic 2.12 sends ListOffsets. If a restart interrupts that, it
    // retries for ever with the old leader epoch, and gets FENCED_LEADER_EPOCH.
    const platformatic = living.find((member) => member.library === 'platformatic')!
    await until('Platformatic to resume', PATIENCE_MS, () => hasResumed(platformatic))
    await stage.restartBroker()
    await sleep(3_000)
    await stage.settled(living)
  }
  await stage.judge(group, members)
  await leave(stage.trial, living)
}

/**
 * The order in which members are replaced. Java joins the group first, so it is the leader, and is
 * replaced as late as possible. As the leader of a classic group, librdkafka adds its own user data
 * to assignments, and Apache Kafka does not convert such a group either. Also, as a classic member,
 * the Platformatic client fetches offsets without its generation, which Apache Kafka rejects while
 * another member uses the consumer protocol.
 */
const ORDER: { readonly [To in Protocol]: readonly Library[] } = {
  consumer: ['platformatic', 'librdkafka', 'franz-go', 'java'],
  classic: ['librdkafka', 'franz-go', 'java', 'platformatic'],
}

/** Replaces the members one at a time with members that use the other protocol. */
async function changed(stage: Stage): Promise<void> {
  const group = 'changed'
  const { trial } = stage
  const first = stage.start('java', group, 'classic')
  await stage.settled([first])
  const others = LIBRARIES.filter((library) => library !== 'java')
  const members = [first, ...others.map((library) => stage.start(library, group, 'classic'))]
  await stage.settled(members)
  trial.equal('the group begins as a classic one', await stage.typeOf(group), 'classic')
  let living = members.slice()
  for (const protocol of ['consumer', 'classic'] as const) {
    for (const library of ORDER[protocol]) {
      const old = living.find((member) => member.library === library)!
      await leave(trial, [old])
      const next = stage.start(library, group, protocol)
      members.push(next)
      living = [...living.filter((member) => member !== old), next]
      await stage.settled(living)
    }
    trial.equal(`all speak the ${protocol} protocol`, await stage.typeOf(group), protocol)
  }
  await stage.judge(group, members)
  await leave(trial, living)
}

/**
 * A consumer-protocol member joins two classic members and then leaves. No other member joins or
 * leaves, so only the coordinator can trigger the rebalance in which they take over its partitions.
 * The second time, the broker is killed before that rebalance.
 */
async function canary(stage: Stage): Promise<void> {
  const group = 'canary'
  const { trial } = stage
  const old = [stage.start('java', group, 'classic'), stage.start('java', group, 'classic')]
  const members = old.slice()
  await stage.settled(old)
  for (const isKilled of [false, true]) {
    const tried = stage.start('java', group, 'consumer')
    members.push(tried)
    await stage.settled([...old, tried])
    // Pause the classic members so that they cannot heartbeat before the broker is killed.
    if (isKilled) for (const { child } of old) child.pause()
    await leave(trial, [tried])
    if (isKilled) await stage.restartBroker()
    for (const { child } of old) child.resume()
    await stage.settled(old)
    const how = isKilled ? 'after a kill of the broker' : 'at once'
    trial.equal(`the classic members take over ${how}`, await stage.typeOf(group), 'classic')
  }
  await stage.judge(group, members)
  await leave(trial, old)
}

async function leave(trial: Trial, members: readonly GroupMember[]): Promise<void> {
  for (const { child } of members) {
    const code = await child.signal('SIGTERM')
    // A JVM exits with code 143 after SIGTERM.
    if (code !== 0 && code !== 143) trial.equal(`${child.name} leaves`, code, 0)
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
