// Which messages people look at, and when nothing happens that is worth their time.
import { isInternal } from '../story.ts'
import type { Message, View } from '../tables.ts'

/** Carries records, asks to write them, is a vote, or says that something is wrong. */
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

export function isQuiet(view: View): boolean {
  for (const message of view.messages.values()) if (isMain(message)) return false
  for (const [name, { leader }] of view.partitions) {
    if (isInternal(name)) continue
    const log = view.logs.get(`${leader}/${name}`)
    if (log !== undefined && log.highWatermark < log.end) return false
  }
  return true
}
