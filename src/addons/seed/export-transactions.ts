// Finds the offsets up to which a topic is exported. An open transaction hides all later records
// of its partitions from a reader of committed records, so the export waits for it to end.
import { StartFailure } from '../../../base/start-failure.ts'
import { LATEST } from '../../../protocol/codes.ts'
import type { Client, TopicMetadata } from '../../client/client.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { LAST_STABLE } from '../../client/admin/topic-offsets.ts'
import type { TopicRequests } from '../../client/admin/topic-requests.ts'
import { listTransactions } from '../../client/admin/transactions.ts'

const MAX_WAIT_MS = 60_000
const POLL_MS = 250
/** The transactions of a running application usually end sooner. */
const NOTICE_AFTER_MS = 2000

export interface TopicEnds {
  readonly topic: string
  readonly metadata: TopicMetadata
  /** The end offset of each partition, which the export must reach. */
  readonly latest: readonly number[]
  /** The last stable offset of each partition. */
  readonly stable: readonly number[]
}

export async function endsOf(requests: TopicRequests, topic: string): Promise<TopicEnds> {
  const metadata = await requests.topic(topic)
  const latest = await requests.offsets(topic, LATEST)
  return withStableOffsets(requests, { topic, metadata, latest })
}

async function withStableOffsets(
  requests: TopicRequests,
  ends: Omit<TopicEnds, 'stable'>,
): Promise<TopicEnds> {
  const stable = await requests.offsets(ends.topic, LAST_STABLE)
  return { ...ends, stable: stable.slice(0, ends.latest.length) }
}

/** Names the partitions in which an open transaction hides records. */
export function openPlaces({ topic, latest, stable }: TopicEnds): string[] {
  return [...stable.entries()]
    .filter(([partition, offset]) => offset < latest[partition]!)
    .map(([partition, offset]) => `${topic}-${partition} from offset ${offset}`)
}

/** Returns the ends once the last stable offsets have reached the end offsets of `initial`. */
export async function waitForTransactions(
  requests: TopicRequests,
  initial: TopicEnds,
  notify: (message: string) => void,
): Promise<TopicEnds> {
  const { client } = requests
  const { topic } = initial
  const startedAt = client.clock.monotonic()
  let hasNotified = false
  for (let ends = initial; ; ends = await withStableOffsets(requests, ends)) {
    const places = openPlaces(ends).join(', ')
    if (places === '') return ends
    const waitedMs = client.clock.monotonic() - startedAt
    if (waitedMs >= MAX_WAIT_MS) {
      throw new StartFailure(
        `Nothing was exported, because a transaction has been open for a minute in ${places}` +
          `${await ownersIn(client, topic)}. Export again after it has ended. To see it, run ` +
          `'${printedCommand(client.target, 'transactions')}'.`,
      )
    }
    if (waitedMs >= NOTICE_AFTER_MS && !hasNotified) {
      hasNotified = true
      notify(`Waiting up to a minute for an open transaction in ${places}.`)
    }
    await client.sleep(POLL_MS)
  }
}

/** Names the transactional IDs, if the user may list them. */
async function ownersIn(client: Client, topic: string): Promise<string> {
  const open = await listTransactions(client, 'open').catch(() => [])
  const ids = open
    .filter(({ topics }) => topics.some((one) => one.topic === topic))
    .map(({ transactionalId }) => transactionalId)
  return ids.length === 0 ? '' : ` (transactional.id ${ids.join(', ')})`
}
