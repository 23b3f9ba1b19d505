// Checks samsa/streams on one broker while instances join and leave. Instances of an earlier
// release run alongside current ones, and some instances are killed or paused.
// `--brokers=HOST:PORT` uses an existing, empty cluster of any Kafka implementation instead.
import path from 'node:path'
import { systemClock } from '../../../base/clock.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import {
  type Client,
  connectClient,
  consume,
  describeGroup,
  produce,
} from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { sleep, until } from '../../support/until.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'
import { Child } from './child.ts'
import { RELEASE, releasedStreams } from './released-streams.ts'
import {
  expectAlive,
  judge,
  NAMES,
  PARTITIONS,
  sendNumbers,
  startInstance,
  stateOptions,
  topicsOf,
} from './streams-numbers.ts'
import { HEAL_MS } from './samsa-cluster.ts'
import type { Check, Trial } from './trial.ts'

/** The lowest session timeout that brokers allow by default. */
const SESSION = { sessionTimeoutMs: 6000 }
const COST_RECORDS = 30_000
const COST_ROUNDS = 3

export const streamsUpgrade: Check = {
  name: 'streams-upgrade',
  about: `samsa/streams of ${RELEASE} and of today in one group, restarted in turn`,
  async run(trial) {
    const old = { library: await releasedStreams(trial) }
    const today = stateOptions(trial)
    const { brokers, client } = await open(trial, NAMES)
    const start = async (options: object): Promise<Child[]> => {
      const pair = NAMES.map((name) => startInstance(trial, brokers, name, options))
      for (const instance of pair) await instance.first('working', HEAL_MS)
      return pair
    }
    const stopSending = sendNumbers(client, NAMES)
    const seats = [await start(old), await start(old)]
    // The member that stays becomes the group leader. This covers an old leader with a new member,
    // a new leader with an old member, and two new members.
    for (const [turn, options] of [today, old, today, today].entries()) {
      const leaving = seats[turn % 2]!
      expectAlive(trial, leaving)
      const codes = await Promise.all(leaving.map((instance) => instance.signal('SIGTERM')))
      trial.equal('exit codes after SIGTERM', codes, [0, 0])
      seats[turn % 2] = await start(options)
      for (const name of NAMES) await untilShared(client, name)
      trial.expect(`an instance of ${options === old ? RELEASE : 'today'} has its share`, true)
    }
    const sent = await stopSending()
    trial.figure('numbers sent to each application', sent)
    for (const name of NAMES) await judge(trial, client, name, sent)
    expectAlive(trial, seats.flat())
  },
}

export const streamsKills: Check = {
  name: 'streams-kills',
  about: 'samsa/streams counts exactly while its instances are killed or stand still',
  async run(trial) {
    const { brokers, client } = await open(trial, ['exact'])
    const random = seededRandom(Number(trial.settings.get('seed') ?? 1))
    const options = { ...SESSION, ...stateOptions(trial) }
    const start = (): Child => startInstance(trial, brokers, 'exact', options)
    const instances = [start(), start()]
    const stopSending = sendNumbers(client, ['exact'])
    const kills = Number(trial.settings.get('kills') ?? 6)
    if (!Number.isInteger(kills)) throw new Error('streams-kills expects a number in --kills')
    for (let kill = 0; kill < kills; kill++) {
      for (const instance of instances) await instance.first('working', HEAL_MS)
      await sleep(randomBelow(random, 1000))
      const victim = randomBelow(random, 2)
      await instances[victim]!.kill()
      instances[victim] = start()
    }
    // An instance that resumes after its session has expired still believes that it owns its tasks.
    await untilShared(client, 'exact')
    for (const instance of instances) await instance.first('working', HEAL_MS)
    instances[0]!.pause()
    await until(
      'the group to drop it',
      HEAL_MS,
      async () => (await sharesOf(client, 'exact')).length === 1,
    )
    await sleep(2000)
    instances[0]!.resume()
    await untilShared(client, 'exact')
    const sent = await stopSending()
    trial.figure(`numbers sent during ${kills} kills and a pause`, sent)
    await judge(trial, client, 'exact', sent)
    let written = 0
    for await (const records of consume(client, 'exact-out', { codecs: new Codecs() })) {
      written += records.length
    }
    trial.figure('results in aborted transactions', written - sent)
    expectAlive(trial, instances)
  },
}

export const streamsCost: Check = {
  name: 'streams-cost',
  about: `CPU of samsa/streams for ${COST_RECORDS} records, beside that of ${RELEASE}`,
  async run(trial) {
    const libraries = [await releasedStreams(trial), 'samsa/streams']
    const { brokers, client } = await open(trial, [])
    const records = Array.from({ length: COST_RECORDS }, (_, number) => {
      return { key: null, value: Buffer.from(`${number}`) }
    })
    for (const name of NAMES) {
      const seconds: number[][] = [[], []]
      for (let run = 0; run < 2 * COST_ROUNDS; run++) {
        const suffix = `-${run}`
        await create(client, [name + suffix])
        await produce(client, `${name}${suffix}-in`, records)
        const options = { library: libraries[run % 2], suffix, stopAfter: COST_RECORDS }
        const instance = startInstance(trial, brokers, name, options)
        const { user, system } = await instance.first('done', 5 * HEAL_MS)
        seconds[run % 2]!.push((Number(user) + Number(system)) / 1e6)
      }
      const [before, now] = seconds.map((all) => all.toSorted((a, b) => a - b)[COST_ROUNDS >> 1]!)
      const medians = `${RELEASE} ${before!.toFixed(2)}, today ${now!.toFixed(2)}`
      trial.figure(`${name}: seconds of CPU, median of ${COST_ROUNDS}`, medians)
      trial.bound(`${name}: no more CPU than ${RELEASE}`, now! <= before!)
    }
  },
}

export const streamsState: Check = {
  name: 'streams-state',
  about: 'samsa/streams with 1 GB of state on disk (--keys=N of 1 KB): kills, restarts and memory',
  async run(trial) {
    const { brokers, client } = await open(trial, ['large'])
    const keys = Number(trial.settings.get('keys') ?? 1_000_000)
    const words = [
      path.resolve('test/e2e/real-clients/node/large-state.mjs'),
      brokers,
      trial.directory(),
    ]
    const start = () => new Child(trial, 'large', process.execPath, words)
    let instance = start()
    const reach = (count: number) =>
      until(`${count} keys`, 20 * HEAL_MS, () => {
        if (instance.of('failed').length > 0) throw new Error(JSON.stringify(instance.of('failed')))
        return Number(instance.of('state').at(-1)?.keys) >= count
      })
    const send = async (from: number, before: number) => {
      for (let first = from; first < before; first += 10_000) {
        const records = Array.from({ length: Math.min(10_000, before - first) }, (_, i) => {
          // Scatter the keys, because ascending keys would be the easy case.
          return { key: Buffer.from(`${Math.imul(first + i, 2654435761)}`), value: Buffer.of() }
        })
        await produce(client, 'large-in', records)
      }
    }
    const megabytes: number[] = []
    await send(0, keys)
    for (const quarter of [1, 2, 3, 4]) {
      await reach((quarter * keys) / 4)
      megabytes.push(
        Math.round(Math.max(...instance.of('state').map(({ rss }) => Number(rss))) / 1e6),
      )
      if (quarter === 4 || quarter === 1) continue
      await instance.kill()
      instance = start()
    }
    trial.figure('MB of memory at most, in each quarter of the keys', megabytes.join(', '))
    trial.bound('memory does not grow with the state', megabytes[3]! < 1.5 * megabytes[0]!)
    // Second records for some keys: these changes are not on disk yet when the process is killed.
    await send(0, 10_000)
    await send(keys, keys + 100)
    await reach(keys + 100)
    for (const how of ['kill -9', 'SIGTERM']) {
      await sleep(2000)
      await (how === 'SIGTERM' ? instance.signal('SIGTERM') : instance.kill())
      const began = performance.now()
      instance = start()
      const started = await instance.first('started', HEAL_MS)
      const ms = Math.round(performance.now() - began)
      trial.figure(`ms from the start of the process to its running, after ${how}`, ms)
      const cpuMs = Math.round((Number(started.user) + Number(started.system)) / 1000)
      trial.figure(`ms of CPU in that time, after ${how}`, cpuMs)
      trial.bound(`it runs within 2 s after ${how}`, ms <= 2000)
      trial.equal(`keys after ${how}`, started.keys, keys + 100)
    }
    instance.say('count')
    const { counts } = await instance.first('counts', HEAL_MS)
    trial.equal('keys by their count', counts, { 1: keys + 100 - 10_000, 2: 10_000 })
    expectAlive(trial, [instance])
  },
}

export async function open(trial: Trial, names: readonly string[]) {
  let brokers = trial.settings.get('brokers')
  if (brokers === undefined) {
    const { bootstrap } = await trial.broker()
    brokers = `${bootstrap.host}:${bootstrap.port}`
  }
  const [host, port] = brokers.split(':')
  const bootstrap = [{ host: host!, port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  trial.after(() => client.close())
  if (names.length > 0) await create(client, names)
  return { brokers, client }
}

async function create(client: Client, names: readonly string[]): Promise<void> {
  const topics = names.flatMap(topicsOf)
  await createTopics(
    client,
    topics.map((name) => ({ name, numPartitions: PARTITIONS })),
  )
  for (const name of topics) await client.topic(name, true)
}

/** Returns how many partitions each member has, or an empty list if the group is not stable. */
async function sharesOf(client: Client, groupId: string): Promise<number[]> {
  const group = await describeGroup(client, groupId)
  if (group?.state !== 'Stable') return []
  return group.members.map(({ assigned }) => assigned.flatMap((one) => one.partitions).length)
}

/** Waits until two members each own half of the input topic and half of the repartition topic. */
function untilShared(client: Client, groupId: string): Promise<void> {
  return until(`two members of ${groupId} to share its tasks`, HEAL_MS, async () => {
    return (await sharesOf(client, groupId)).join() === [PARTITIONS, PARTITIONS].join()
  })
}
