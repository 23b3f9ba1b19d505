// The fault scripts. Node N leads partition N - 1 of the probed topic and of both internal topics,
// so a fault of one node affects a leader, two followers and both kinds of coordinator. The active
// controller is elected at random, so no settled state may depend on it.
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { batchOf, valuesIn } from '../../support/batches.ts'
import { NODE_IDS } from '../../support/three-nodes.ts'
import { type Partition, REQUEST_TIMEOUT_MS } from '../apache-kafka/cluster-client.ts'
import type { Play, Player, Script } from './play.ts'
import { KEEP_RECORDS, stateText } from './probes.ts'
import type { Link } from '../../support/proxies.ts'

const TWO_REPLICAS = [
  [1, 2],
  [2, 3],
  [3, 1],
]

const touches = (link: Link, node: number) => link.from === node || link.to === node
const replicationOf =
  (...nodes: number[]) =>
  (link: Link) =>
    link.listener === 'BROKERS' && nodes.every((node) => touches(link, node))

/** A script with one fault, after which partition 0 settles in `state`. */
function lasting(name: string, state: string, fault: (player: Player) => unknown): Script {
  return {
    name,
    async run(play) {
      await play.each(fault)
      await play.settle(state)
    },
  }
}

export const SCRIPTS: readonly Script[] = [
  lasting('kill', 'leader 2, ISR [2,3]', ({ nodes }) => nodes.kill(1)),
  {
    name: 'pause',
    async run(play) {
      await play.each(({ nodes }) => nodes.pause(1))
      await play.settle('leader 2, ISR [2,3]')
      await play.each(({ nodes }) => nodes.restore(1))
      await play.settle('leader 2, ISR [1,2,3]')
    },
  },
  lasting('cut-link', 'leader 1, ISR [1,3]', ({ proxies }) => proxies.cut(replicationOf(1, 2))),
  lasting('slow-link', 'leader 1, ISR [1,2,3]', ({ proxies }) =>
    proxies.delayResponses(replicationOf(1, 2), 100),
  ),
  lasting('below-min-isr', 'leader 1, ISR [1]', ({ proxies }) => proxies.cut(replicationOf(1))),
  lasting('isolated-node', 'leader 2, ISR [2,3]', ({ proxies }) =>
    proxies.cut((link) => touches(link, 1)),
  ),
  lasting('no-controller-link', 'leader 2, ISR [2,3]', ({ proxies }) =>
    proxies.cut((link) => link.listener === 'CONTROLLER' && touches(link, 1)),
  ),
  // Without a quorum the ISR cannot shrink, so every write waits for the missing followers.
  lasting('no-quorum', 'leader 1, ISR [1,2,3]', ({ nodes }) => nodes.kill(2, 3)),
  lasting('rolling-restart', 'leader 1, ISR [1,2,3]', ({ nodes }) => nodes.rollingRestart()),
  {
    name: 'stays-down',
    topicConfig: { 'min.insync.replicas': '3' },
    async run(play) {
      await play.each(({ nodes }) => nodes.stop(3))
      await play.settle('leader 1, ISR [1,2]')
      await play.compare('New topic', async (player) => {
        const { topic } = await extraPartition(player, [3, 2, 1])
        return (await player.client.describe(1, topic)).map(stateText).join()
      })
    },
  },
  {
    ...lasting('offline-partition', 'leader -1', ({ nodes }) => nodes.kill(1)),
    replicas: [[1], [2], [3]],
  },
  {
    name: 'reassign',
    replicas: TWO_REPLICAS,
    async run(play) {
      await play.each(({ proxies }) => proxies.cut(replicationOf(1, 3)))
      await reassign(play, [3, 2])
      await play.settle('leader 1, ISR [1,2] of [3,2,1]')
      await play.each(({ proxies }) => proxies.repair())
      await play.settle('leader 3, ISR [2,3] of [3,2]')
    },
  },
  {
    name: 'reassign-while-down',
    replicas: TWO_REPLICAS,
    topicConfig: { 'min.insync.replicas': '1' },
    async run(play) {
      await play.each(({ nodes }) => nodes.stop(2))
      await reassign(play, [3, 2])
      await play.settle('leader 3, ISR [3] of [3,2]')
    },
  },
  // The leaders after an outage depend on the order in which the nodes register.
  lasting('full-outage', 'leader 1, ISR [1,2,3]', async ({ nodes, client }) => {
    await nodes.kill(...NODE_IDS)
    await nodes.restore(...NODE_IDS)
    await client.restoreLeaders()
  }),
  lasting('lost-logs', 'leader 2, ISR [1,2,3]', async ({ nodes, topic }) => {
    await nodes.kill(1)
    nodes.deleteLogs(1, topic)
    await nodes.restore(1)
  }),
  { name: 'unclean-election', run: (play) => play.compare('Records', electStaleFollower) },
  {
    name: 'deleted-records',
    run: (play) => play.compare('Log start offset', (player) => deleteWhileDown(player, 0)),
  },
  // The delay lets the election overtake the Fetch response that has the new log start offset.
  {
    name: 'deleted-records-slow-link',
    run: (play) => play.compare('Log start offset', (player) => deleteWhileDown(player, 1500)),
  },
]

async function reassign(play: Play, replicas: number[]): Promise<void> {
  await play.each(({ client, topic }) => client.reassign({ topic, partition: 0 }, replicas))
}

/** Creates a partition with one record. The probes do not write to it. */
async function extraPartition(player: Player, replicas: number[]): Promise<Partition> {
  const target = { topic: `${player.topic}-extra`, partition: 0 }
  await player.client.createTopic(target.topic, [replicas], {
    ...KEEP_RECORDS,
    'min.insync.replicas': '1',
  })
  const leader = replicas.find((node) => player.client.running().includes(node))!
  await write(player, target, leader, 'first')
  return target
}

/** Writes exactly one record, and waits until it is replicated. A retry with acks=all could repeat it. */
async function write(
  { client }: Player,
  target: Partition,
  leader: number,
  value: string,
): Promise<void> {
  await client.waitFor('the leader', ({ leaderId }) => leaderId === leader, target.topic)
  const { baseOffset } = await client.retry('Produce', () =>
    client.produce(leader, target, batchOf([value]), { acks: 1 }),
  )
  await client.retry('the high watermark', async (node) => {
    const fetched = await client.fetch(node, target, baseOffset)
    return fetched && fetched.highWatermark > baseOffset ? fetched : undefined
  })
}

/** Returns the records of an old leader that has followed an uncleanly elected one. */
async function electStaleFollower(player: Player): Promise<string> {
  const { client, nodes, proxies } = player
  const target = await extraPartition(player, [1, 2])
  proxies.cut(replicationOf(1, 2))
  await write(player, target, 1, 'only on node 1')
  await nodes.kill(1)
  await client.waitFor('no leader', ({ leaderId }) => leaderId === -1, target.topic)
  await client.elect(target, 'unclean')
  await write(player, target, 2, 'after the election')
  proxies.repair()
  await nodes.restore(1)
  await client.restoreLeaders()
  await write(player, target, 1, 'last')
  return valuesIn((await client.retry('Fetch', () => client.fetch(1, target))).records).join()
}

/**
 * Deletes a record while a follower is down, and elects that follower as soon as it is in the ISR.
 * Returns its log start offset, which is 0 if the record has come back.
 */
async function deleteWhileDown(player: Player, delayMs: number): Promise<string> {
  const { client, nodes, proxies } = player
  const target = await extraPartition(player, [2, 1, 3])
  await nodes.stop(2)
  const topics = [{ name: target.topic, partitions: [{ partitionIndex: 0, offset: 1 }] }]
  await client.retry('DeleteRecords', async (node) => {
    const response = await client.send(node, DeleteRecords, 2, {
      topics,
      timeoutMs: REQUEST_TIMEOUT_MS,
    })
    return response?.topics[0]!.partitions[0]
  })
  // The follower's first Fetch request must arrive when it is unfenced, and so may join the ISR.
  proxies.cut(replicationOf(1, 2))
  await nodes.restore(2)
  await client.waitFor(
    'node 2',
    ({ offlineReplicas }) => offlineReplicas.length === 0,
    target.topic,
  )
  proxies.repair()
  proxies.delayResponses(replicationOf(1, 2), delayMs)
  await client.elect(target, 'preferred')
  proxies.repair()
  await write(player, target, 2, 'second')
  return String((await client.retry('Fetch', () => client.fetch(2, target, 1))).logStartOffset)
}
