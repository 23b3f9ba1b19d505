// The state that `saveState()` copies, and that later resets restore in place of the seed.
import { Codecs } from '../../../protocol/records/index.ts'
import { SESSIONS_TOPIC } from '../../addons/mqtt/own-topics.ts'
import { type ClusterSettings, settingsIn } from '../../broker/controller/restore.ts'
import { isInternalTopic } from '../../broker/handlers/metadata/internal-topics.ts'
import { listGroups, listTransactions } from '../../client/admin.ts'
import type { Client } from '../../client/client.ts'
import { committedOffsets } from '../../client/group-offsets.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { imageOf, type StartedCluster } from '../brokers/started.ts'
import { progressOf } from '../groups/group-lag.ts'
import { until } from '../waits/waits.ts'
import { layoutsOf } from './declared-topics.ts'
import { KeptRecords } from './kept-records.ts'
import type { SavedOffset } from '../interceptor/restart-offsets.ts'
import type { Layouts } from './restore-topics.ts'

export interface SavedState {
  readonly layouts: Layouts
  readonly settings: ClusterSettings
  readonly records: KeptRecords
  readonly offsets: readonly SavedOffset[]
  readonly restoreSchemas: (() => Promise<void>) | undefined
}

const FETCH_TIMEOUT_MS = 2000

/**
 * Waits until the running groups have fetched the records of the set-up, unless they are paused.
 */
export async function untilFetched({ instruments }: StartedCluster, client: Client): Promise<void> {
  const source = { client, codecs: new Codecs(), seen: instruments.traffic }
  const haveFetched = async (): Promise<true | undefined> => {
    for (const group of source.seen.clients.groups()) {
      const progress = await progressOf(source, group, 'upper bound')
      if (!progress?.lags.every(({ lag, isFetched }) => lag === 0 || isFetched)) return undefined
    }
    return !source.seen.activity.isWorking || undefined
  }
  await until(haveFetched, { timeoutMs: FETCH_TIMEOUT_MS })
}

/**
 * Saved records get consecutive offsets, and the metadata of commits is not saved. Share groups
 * receive the saved records again after each reset.
 */
export async function saveState(started: StartedCluster, client: Client): Promise<SavedState> {
  const open = (await listTransactions(client, 'open')).find(
    (one) => one.transactionState === 'Ongoing',
  )
  if (open !== undefined)
    throw usageFailure(
      `Cannot save the state while the transaction ${open.transactionalId} is open. Commit or abort it first.`,
    )
  const schemas = await started.registry?.save()
  const image = imageOf(started)
  const topics = [...image.topicsByName.keys()].filter(
    (name) => !isInternalTopic(name) && name !== SESSIONS_TOPIC && name !== schemas?.topic,
  )
  const records = new KeptRecords()
  await records.keep(client, topics)
  const offsets = (await positionsOfGroups(started, client))
    .filter(({ topic }) => topics.includes(topic))
    .map((one) => ({ ...one, offset: records.countBefore(one) }))
  const layouts = layoutsOf(image, topics)
  return {
    layouts,
    settings: settingsIn(image),
    records,
    offsets,
    restoreSchemas: schemas?.restore,
  }
}

/** A running consumer has processed the records that it has fetched, even if it commits later. */
async function positionsOfGroups(
  { instruments }: StartedCluster,
  client: Client,
): Promise<SavedOffset[]> {
  const source = { client, codecs: new Codecs(), seen: instruments.traffic }
  const positions: SavedOffset[] = []
  for (const { groupId: group, groupType } of await listGroups(client)) {
    if (groupType.toLowerCase() === 'share') continue
    const lags = (await progressOf(source, group, 'upper bound'))?.lags ?? []
    const fetched = lags.filter(({ isFetched }) => isFetched)
    for (const { topic, partition, end } of fetched)
      positions.push({ group, topic, partition, offset: end })
    for (const [topic, offsets] of await committedOffsets(client, group)) {
      for (const [partition, offset] of offsets) {
        const isFetched = fetched.some((one) => one.topic === topic && one.partition === partition)
        if (!isFetched && offset >= 0) positions.push({ group, topic, partition, offset })
      }
    }
  }
  return positions
}
