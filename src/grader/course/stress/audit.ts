// After a round of traffic, compares what the clients saw with the log and the files of each node.
import type { BatchView } from '../../../../protocol/records/batch.ts'
import { expectEpochEnd } from '../epoch-end.ts'
import { ACKS_ALL, MAX_FETCH_BYTES } from '../orders.ts'
import { noHint } from '../rule.ts'
import type { Setup } from '../scenario.ts'
import { checkSegments } from '../segment-checks.ts'
import { Client } from './client.ts'
import type { History } from './history.ts'

const FIRST_STAGE_WITH_FILES = 3
const FIRST_STAGE_WITH_EPOCHS = 6

/** All nodes must be running and connected. Afterwards, each of them has the whole log. */
export async function audit(setup: Setup, histories: readonly History[]): Promise<void> {
  const { run, cluster, random, stage } = setup
  const client = (await Client.open(cluster, 1))[0]!
  // Once these batches are committed, every earlier write is either committed or gone.
  const markers = histories.map((history) => history.newWrite(random, ACKS_ALL))
  await client.produce(markers)
  for (const { history, place, count } of markers) {
    const end = place!.offset + count
    history.endsAt(end, `node ${cluster.state.leader}`)
    while (history.audited < end) {
      history.audited = (await client.fetch([history.query(history.audited, MAX_FETCH_BYTES)]))!
    }
    await untilCaughtUp(setup, history)
    if (stage < FIRST_STAGE_WITH_FILES) continue
    for (const id of cluster.nodeIds) {
      const check = () => checkReplica(setup, history, id)
      // A follower may rebuild its index whenever it reconnects.
      if (id === cluster.state.leader) check()
      else await run.eventually(check)
    }
    if (stage < FIRST_STAGE_WITH_EPOCHS) continue
    await checkEpochEnd(setup, history, random.uint32() % (cluster.state.leaderEpoch + 1))
  }
  client.close()
}

async function untilCaughtUp({ run, cluster }: Setup, { name, committed }: History): Promise<void> {
  for (const link of cluster.links.filter(({ to }) => to === cluster.state.leader)) {
    const receipt = () => link.receipts.get(name) ?? 0
    while (receipt() < committed) {
      const before = receipt()
      await run.waitFor(
        `node ${link.from} to copy ${name} from offset ${before} on`,
        () => receipt() > before,
      )
    }
  }
}

function checkReplica({ cluster, stage }: Setup, history: History, nodeId: number): void {
  const segments = checkSegments(cluster, nodeId, history.name)
  const batches = segments.flat()
  const placeOf = ({ baseOffset }: BatchView) =>
    `offset ${baseOffset} of ${history.name} on node ${nodeId}`
  history.stored(batches, nodeId)
  for (const batch of stage >= FIRST_STAGE_WITH_EPOCHS ? batches : []) {
    const { leaderEpoch } = history.writeAt(batch.baseOffset)!
    noHint.expect(
      `The epoch at ${placeOf(batch)}`,
      batch.partitionLeaderEpoch,
      leaderEpoch,
      'wrong-files',
    )
  }
  // A crash or a truncation can leave an empty segment, which takes a next batch of any size.
  if (cluster.killCount > 0 || cluster.state.leaderEpoch > 0) return
  for (const [i, [first]] of segments.slice(1).entries()) {
    const size = segments[i]!.reduce((sum, { sizeInBytes }) => sum + sizeInBytes, 0)
    if (first === undefined || size + first.sizeInBytes > cluster.options.segmentBytes) continue
    throw noHint.failure(
      'wrong-files',
      `A segment starts at ${placeOf(first)}, although that batch fits into the previous one.`,
    )
  }
}

/** A restarted leader must know where each epoch ends, also in its earlier segments. */
export async function auditEpochsAfterRestart(setup: Setup, history: History): Promise<void> {
  const { cluster } = setup
  const { leader, leaderEpoch, isr } = cluster.state
  await cluster.kill(leader)
  await cluster.elect(leader, isr)
  await cluster.restart(leader)
  for (let epoch = 0; epoch <= leaderEpoch; epoch++) await checkEpochEnd(setup, history, epoch)
}

async function checkEpochEnd({ cluster }: Setup, history: History, epoch: number): Promise<void> {
  let endOffset = history.committed
  while (endOffset > 0 && history.writeAt(endOffset - 1)!.leaderEpoch > epoch) endOffset--
  const leaderEpoch = history.writeAt(endOffset - 1)?.leaderEpoch ?? epoch
  await expectEpochEnd(
    cluster,
    { topic: history.topic, partition: history.partition, leaderEpoch: epoch },
    { leaderEpoch, endOffset },
  )
}
