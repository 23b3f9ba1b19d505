// Checks samsa/streams on a three-node cluster while partition leaders are moved and nodes are
// killed. Four instances run as processes, two with transactions and two without. No result may be
// missing. With transactions, no result may be duplicated and every count must be exact.
//
// `--minutes=M` sets the duration (default: 1). `--seed=N` selects the sequence of faults.
import { systemClock } from '../../../base/clock.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { type Client, connectClient } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { moveLeader } from '../../../src/testing/brokers/move-leader.ts'
import { sleep } from '../../support/until.ts'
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
import { HEAL_MS, SamsaCluster } from './samsa-cluster.ts'
import type { Check, Trial } from './trial.ts'

export const streamsCluster: Check = {
  name: 'streams-cluster',
  about: 'samsa/streams on three nodes while leaders move and nodes are killed',
  async run(trial) {
    const nodes = await SamsaCluster.start(trial)
    await nodes.createTopics(NAMES.flatMap(topicsOf), PARTITIONS)
    const bootstrap = [nodes.bootstrap]
    const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
    trial.after(() => client.close())
    const options = stateOptions(trial)
    const instances = [...NAMES, ...NAMES].map((name) =>
      startInstance(trial, nodes.brokers, name, options),
    )
    for (const instance of instances) await instance.first('started', HEAL_MS)
    const stopSending = sendNumbers(client, NAMES)
    await disturb(trial, nodes, client)
    const sent = await stopSending()
    trial.figure('numbers sent to each application', sent)
    for (const name of NAMES) await judge(trial, client, name, sent)
    expectAlive(trial, instances)
  },
}

/**
 * Kills nodes and moves partition leaders at random, including the leaders of changelog topics,
 * repartition topics and the coordinators' internal topics.
 */
async function disturb(trial: Trial, nodes: SamsaCluster, client: Client): Promise<void> {
  const seed = Number(trial.settings.get('seed') ?? 1)
  const random = seededRandom(seed)
  const end = performance.now() + Number(trial.settings.get('minutes') ?? 1) * 60_000
  let [moves, kills] = [0, 0]
  while (performance.now() < end) {
    await nodes.whole()
    const { topics } = await client.metadata(null)
    for (let round = 0; round < 12; round++) {
      const { name, partitions } = topics[randomBelow(random, topics.length)]!
      const partition = randomBelow(random, partitions.length)
      // The move can fail, because the replica may have left the ISR since `whole` returned.
      await moveLeader(client, { topic: name!, partition, to: 1 + randomBelow(random, 3) }).then(
        () => moves++,
        () => undefined,
      )
      await sleep(randomBelow(random, 400))
    }
    if (random.float() < 0.5) continue
    const node = 1 + randomBelow(random, 3)
    await nodes.command({ name: 'kill', node })
    kills++
    await sleep(randomBelow(random, 4000))
    await nodes.command({ name: 'restart', node })
  }
  await nodes.whole()
  trial.figure(`faults of seed ${seed}`, `leaders moved ${moves}, nodes killed ${kills}`)
  trial.expect('leaders have moved', moves > 0)
}
