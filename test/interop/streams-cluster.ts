// samsa/streams on three nodes as processes of their own, two instances with transactions and two
// without, while leaders are moved and nodes are killed. No result is missing; with transactions none
// is there twice and every count is exact. `--minutes=M` (1) is how long, `--seed=N` chooses the faults.
import path from 'node:path'
import { systemClock } from '../../base/clock.ts'
import { below, seededRandom } from '../../base/random.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { type Client, connectClient, consume } from '../../src/client/index.ts'
import { Producer } from '../../src/client/producer.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { moveLeader } from '../../src/testing/move-leader.ts'
import { Child } from './child.ts'
import { HEAL_MS, ThreeNodes } from './three-nodes.ts'
import { type Check, sleep, type Trial, until } from './trial.ts'

const PARTITIONS = 4
/** As in numbers.mjs. */
const KEYS = 97
const NUMBERS_A_TICK = 10
const TICK_MS = 50
const GUARANTEES = { plain: 'at_least_once', exact: 'exactly_once_v2' }
const NAMES = Object.keys(GUARANTEES)

export const streamsCluster: Check = {
  name: 'streams-cluster',
  about: 'samsa/streams on three nodes while leaders move and nodes are killed',
  async run(trial) {
    const nodes = await ThreeNodes.start(trial)
    const topics = NAMES.flatMap((name) => [`${name}-in`, `${name}-out`, `${name}-counts`])
    await nodes.createTopics(topics, PARTITIONS)
    const bootstrap = [nodes.bootstrap]
    const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
    trial.after(() => client.close())
    const program = path.resolve('test', 'interop', 'node', 'numbers.mjs')
    const instances = Object.entries(GUARANTEES).flatMap((words) =>
      [1, 2].map(
        () => new Child(trial, words[0], process.execPath, [program, nodes.brokers, ...words]),
      ),
    )
    for (const instance of instances) await instance.first('started', HEAL_MS)
    const stopSending = sendNumbers(client)
    await disturb(trial, nodes, client)
    const sent = await stopSending()
    trial.figure('numbers sent to each application', sent)
    for (const name of NAMES) await judge(trial, client, name, sent)
    const ended = instances.filter((one) => one.hasEnded() || one.of('failed').length > 0)
    const reasons = ended.map((one) => [one.name, one.of('failed'), one.complaints()])
    trial.equal('instances that have stopped', reasons, [])
  },
}

/** The function that it returns ends it, and resolves with how many numbers each topic has. */
function sendNumbers(client: Client): () => Promise<number> {
  const producer = new Producer({ client })
  let [sent, acknowledged] = [0, 0]
  const ticks = setInterval(() => {
    for (const last = sent + NUMBERS_A_TICK; sent < last; sent++) {
      const record = { key: null, value: Buffer.from(`${sent}`), timestamp: Date.now() }
      for (const name of NAMES) {
        producer.send(`${name}-in`, record, (error) => (acknowledged += error === null ? 1 : 0))
      }
    }
  }, TICK_MS).unref()
  return async () => {
    clearInterval(ticks)
    await until('all numbers to be written', HEAL_MS, () => acknowledged === sent * NAMES.length)
    return sent
  }
}

/** Also the leaders of changelogs, repartition topics and coordinators move. */
async function disturb(trial: Trial, nodes: ThreeNodes, client: Client): Promise<void> {
  const seed = Number(trial.settings.get('seed') ?? 1)
  const random = seededRandom(seed)
  const end = performance.now() + Number(trial.settings.get('minutes') ?? 1) * 60_000
  let [moves, kills] = [0, 0]
  while (performance.now() < end) {
    await nodes.whole()
    const { topics } = await client.metadata(null)
    for (let round = 0; round < 12; round++) {
      const { name, partitions } = topics[below(random, topics.length)]!
      const partition = below(random, partitions.length)
      // A replica may have left the ISR since the look at the cluster.
      await moveLeader(client, { topic: name!, partition, to: 1 + below(random, 3) }).then(
        () => moves++,
        () => undefined,
      )
      await sleep(below(random, 400))
    }
    if (random.float() < 0.5) continue
    const node = 1 + below(random, 3)
    await nodes.command({ name: 'kill', node })
    kills++
    await sleep(below(random, 4000))
    await nodes.command({ name: 'restart', node })
  }
  await nodes.whole()
  trial.figure(`faults of seed ${seed}`, `leaders moved ${moves}, nodes killed ${kills}`)
  trial.expect('leaders have moved', moves > 0)
}

async function judge(trial: Trial, client: Client, name: string, sent: number): Promise<void> {
  const numbers = Array.from({ length: sent }, (_, number) => number)
  const due = (key: number): number => numbers.filter((number) => number % KEYS === key).length
  const keys = Array.from({ length: KEYS }, (_, key) => key)
  let out: [string, string][] = []
  let counts = new Map<string, string>()
  const missing = (): number[] => {
    const found = new Set(out.map(([, value]) => Number(value)))
    return numbers.filter((number) => !found.has(number))
  }
  const tooLow = (): number[] => keys.filter((key) => Number(counts.get(`${key}`) ?? 0) < due(key))
  for (const end = performance.now() + HEAL_MS; performance.now() < end; await sleep(1000)) {
    out = await committed(client, `${name}-out`)
    counts = new Map(await committed(client, `${name}-counts`))
    if (missing().length + tooLow().length === 0) break
  }
  trial.equal(`${name}: results that are missing`, missing().length, 0)
  trial.equal(`${name}: counts that are too low`, tooLow().length, 0)
  const twice = out.length - (sent - missing().length)
  if (name === 'plain') return trial.figure(`${name}: results that are there twice`, twice)
  trial.equal(`${name}: results that are there twice`, twice, 0)
  const tooHigh = keys.filter((key) => Number(counts.get(`${key}`)) > due(key))
  trial.equal(`${name}: counts that are too high`, tooHigh, [])
}

async function committed(client: Client, topic: string): Promise<[string, string][]> {
  client.forget(topic)
  const found: [string, string][] = []
  for await (const records of consume(client, topic, { codecs: new Codecs(), committed: true })) {
    for (const { key, value } of records) {
      found.push([Buffer.from(key!).toString(), Buffer.from(value!).toString()])
    }
  }
  return found
}
