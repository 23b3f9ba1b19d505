// Finds the offsets up to which a topic is exported. An open transaction hides all later records
// of its partitions from a reader of committed records, so the export waits for it to end.
import { StartFailure } from '../../../base/start-failure.ts'
import { listTransactions } from '../../client/admin.ts'
import type { Client } from '../../client/client.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { LAST_STABLE, LATEST } from '../../client/topic-offsets.ts'
import type { TopicRequests } from '../../client/topic-requests.ts'

const MAX_WAIT_MS = 60_000
const POLL_MS = 250
/** The transactions of a running application usually end sooner. */
const NOTICE_AFTER_MS = 2000

/** Returns the last stable offsets, once they cover all records that the topic has now. */
export async function stableEnds(
  requests: TopicRequests,
  topic: string,
  notify: (message: string) => void,
): Promise<number[]> {
  const { client } = requests
  const ends = await requests.offsets(topic, LATEST)
  const startedAt = client.clock.monotonic()
  let hasNotified = false
  for (;;) {
    const stable = (await requests.offsets(topic, LAST_STABLE)).slice(0, ends.length)
    const places = [...stable.entries()]
      .filter(([partition, offset]) => offset < ends[partition]!)
      .map(([partition, offset]) => `${topic}-${partition} from offset ${offset}`)
      .join(', ')
    if (places === '') return stable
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
