// Explains to the learner why a write is delayed or has failed.
import { KafkaError } from '../../client/errors.ts'
import { phrase } from './language.ts'
import { UNREACHED } from './tables.ts'

/** Errors that only redirect the producer or make it wait. */
const REDIRECT_ERRORS: ReadonlySet<string> = new Set([
  'NOT_LEADER_OR_FOLLOWER',
  'LEADER_NOT_AVAILABLE',
  'FENCED_LEADER_EPOCH',
  'UNKNOWN_LEADER_EPOCH',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_COORDINATOR',
])

const ISR_TOO_SMALL = phrase('the ISR is smaller than min.insync.replicas')
const REASONS: Readonly<Record<string, string>> = {
  NOT_ENOUGH_REPLICAS: ISR_TOO_SMALL,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: ISR_TOO_SMALL,
  MESSAGE_TOO_LARGE: phrase('the record is larger than max.message.bytes'),
  KAFKA_STORAGE_ERROR: phrase('the leader cannot write to its disk'),
  INVALID_RECORD: phrase('a compacted topic requires every record to have a key'),
}

export function reasonOf(error: unknown): string {
  if (!(error instanceof KafkaError) || REDIRECT_ERRORS.has(error.code)) return UNREACHED
  const known = REASONS[error.code]
  return known === undefined ? error.message : `${known} (${error.code})`
}
