// Compares what the last run of an application left on the cluster with what its topology needs
// now, and warns once about each difference that can change a result. It changes nothing.
//
// The comparison has these limits:
// - Offsets that 0.6.0 or an earlier release committed describe no windows or store types. Neither
//   do those of a topic that feeds more than about 25 stores, whose metadata would exceed 4,096
//   bytes.
// - Swapped sides of a join are not detected if 0.7.0 committed the offsets, or if both sides read
//   the same topic.
// - Operators that swap their generated names are not detected if they have the same output topics.
// - The check for moved keys reads the last 10,000 processed offsets of each partition, if the
//   topic still has them.
// - A source topic that was recreated while the job was stopped shows only as stores without
//   offsets.
//
// The comparison is skipped if the cluster cannot serve it within 30 seconds. Unread records of a
// repartition topic are reported until they are processed or the topic is deleted.
import { committedOffsetsAndMetadata } from '../../../../client/index.ts'
import { inputsOf } from '../plan.ts'
import type { Comparison } from './comparison.ts'
import { layoutOf } from './layout.ts'
import { compareOffsets } from './offsets.ts'
import { compareRepartitionTopics } from './repartitions.ts'
import { compareStores } from './stores.ts'

/** Must run before the instance commits. Rejects with KafkaError, PeerError or ClientError. */
export async function compareWithLastRun(
  options: Omit<Comparison, 'committed' | 'layouts'>,
): Promise<void> {
  const { client, names, planner } = options
  const committed = await committedOffsetsAndMetadata(client, names.applicationId)
  const layouts = new Map(
    inputsOf(planner.plan()).map((topic) => [topic, layoutOf(options, topic)]),
  )
  const comparison = { ...options, committed, layouts }
  await compareStores(comparison)
  await compareRepartitionTopics(comparison)
  await compareOffsets(comparison)
}
