// Decides which messages are important to show, and when the cluster is idle.
import { type Concepts, showsMessage } from '../concepts.ts'
import { isInternal, type Message, type View } from '../tables.ts'

/**
 * Returns whether a message is important. Among quorum messages, only Vote is. Any other message is
 * important if it carries records or an error, or uses an API in MAIN.
 */
export function isMain(message: Message): boolean {
  const { api, records, error, isQuorum } = message
  if (isQuorum) return api === 'Vote'
  return records.length > 0 || MAIN.has(api) || error !== null
}

const MAIN = new Set([
  'Produce',
  'JoinGroup',
  'SyncGroup',
  'OffsetCommit',
  'EndTxn',
  'WriteTxnMarkers',
])

export function isQuiet(view: View, concepts: Concepts): boolean {
  for (const message of view.messages.values())
    if (isMain(message) && showsMessage(concepts, view, message)) return false
  if (!concepts.has('replicas')) return true
  for (const [name, { leader }] of view.partitions) {
    if (isInternal(name)) continue
    const log = view.logs.get(`${leader}/${name}`)
    if (log !== undefined && log.highWatermark < log.end) return false
  }
  return true
}
