// Consumers of four libraries in one group of the consumer protocol, while members and the broker are
// killed; then the same through a rolling change from the classic protocol and back, and with one member of the
// new protocol that is taken back.
import path from 'node:path'
import { hostPort } from '../../apache/apache.ts'
import type { Cluster } from '../../apache/cluster.ts'
import { stablePort } from '../../apache/port.ts'
import { ask, createTopics, list } from '../ask.ts'
import { Child } from '../child.ts'
import { acknowledged } from '../ledger.ts'
import { PYTHON, requirePython } from '../prepare.ts'
import type { Check, Trial } from '../trial.ts'
import { sleep, until } from '../../kit/until.ts'
import {
  forgotten,
  type GroupMember,
  idsOf,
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
/** A dead member is found by its session, which a group may not have shorter than this. */
const PATIENCE_MS = 120_000

export const groups: Check = {
  name: 'groups',
  about:
    'four client libraries in one group of the consumer protocol, kill -9, and a rolling change',
  async run(trial) {
    requirePython('confluent_kafka', 'python3-confluent-kafka')
    const only = trial.settings.get('scenario')
    const isWanted = (scenario: string): boolean => only === undefined || only === scenario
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
    const program = path.resolve('test', 'interop', 'python', 'ledger.py')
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

  /** As ListGroups says it. */
  async typeOf(group: string): Promise<unknown> {
    const reply = await ask(this.#broker.bootstrap, 'ListGroups', 5, {
      statesFilter: [],
      typesFilter: [],
    })
    return list(reply, 'groups').find(({ groupId }) => groupId === group)?.['groupType']
  }

  /** Every partition is read by one of these, and each of these reads some. */
  async settled(members: readonly GroupMember[]): Promise<void> {
    const what = `${members.map(({ child }) => child.name).join(', ')} to share ${PARTITIONS}`
    await until(what, PATIENCE_MS, () => {
      const dead = members.find(({ child }) => child.hasEnded())
      if (dead !== undefined) throw new Error(`${dead.child.name}:\n${dead.child.complaints()}`)
      const sizes = members.map((member) => partitionsOf(member).size)
      return sizes.every((size) => size > 0) && sum(sizes) === PARTITIONS
    })
  }

  /** What was acknowledged until now has been read by somebody. */
  async judge(group: string, members: readonly GroupMember[]): Promise<void> {
    const promised = [...acknowledged(this.#producer)].map(([id]) => id)
    const missing = (): number[] => {
      const read = idsOf(members)
      return promised.filter((id) => !read.has(id))
    }
    await until('every record', PATIENCE_MS, () => missing().length === 0).catch(() => undefined)
    const { trial } = this
    trial.equal(`${group}: nothing is missing`, missing().slice(0, 5), [])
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
  'samsa.release.version': '4.4',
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
    await stage.restartBroker()
    await sleep(3_000)
    await stage.settled(living)
  }
  await stage.judge(group, members)
  await leave(stage.trial, living)
}

/** In which order members are replaced. Java is the first one of the group, and goes as late as it can: librdkafka
 * as the leader of a classic group puts data of its own into assignments, with which Apache Kafka does not change
 * the protocol of a group either. And @platformatic/kafka asks for the offsets of a classic member without its
 * generation, which Apache Kafka refuses while another member speaks the consumer protocol. */
const ORDER: { readonly [To in Protocol]: readonly Library[] } = {
  consumer: ['platformatic', 'librdkafka', 'franz-go', 'java'],
  classic: ['librdkafka', 'franz-go', 'java', 'platformatic'],
}

/** One member after the other is replaced by one that speaks the other protocol. */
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

/** A member of the new protocol joins two classic ones and closes. No other member comes or goes, so only the
 * coordinator can make them take over; the second time it is killed first. */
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
    // Stopped processes send no heartbeat before the broker is gone.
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
    // A JVM that was asked to end says so.
    if (code !== 0 && code !== 143) trial.equal(`${child.name} leaves`, code, 0)
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
