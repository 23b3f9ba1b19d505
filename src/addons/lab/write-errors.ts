// Explains to the learner why a write is delayed or has failed.
import { isRetriableError, KafkaError } from '../../client/errors.ts'
import { phrase } from './language.ts'
import { UNREACHED } from './tables.ts'

const REASONS: Readonly<Record<string, string>> = {
  NOT_ENOUGH_REPLICAS: phrase('the ISR is smaller than min.insync.replicas'),
  MESSAGE_TOO_LARGE: phrase('the record is larger than max.message.bytes'),
  KAFKA_STORAGE_ERROR: phrase('the leader cannot write to its disk'),
  INVALID_RECORD: phrase('a compacted topic requires every record to have a key'),
}

/** Returns the `error` of a write. An error that only redirects or delays it is just its code. */
export function reasonOf(error: Error, isRetried = false): string {
  if (!(error instanceof KafkaError))
    return isRetried || isRetriableError(error) ? UNREACHED : error.message
  if (error.code === 'NETWORK_EXCEPTION') return UNREACHED
  const known = REASONS[error.code]
  if (known !== undefined) return `${known} (${error.code})`
  return isRetried ? error.code : error.message
}
