// Selects the failed requests that can explain a missing record. Healthy clients get errors too.
import { type ErrorName, errorFacts, errors } from '../../../protocol/errors.ts'
import type { Failure } from '../clients/journal.ts'
import type { Consumer } from './consumers.ts'
import type { Survey } from './survey.ts'

/** A rebalance or one failure can explain a second attempt. */
export const MIN_RETRIES = 3
/** The failures of these requests keep no client from writing or reading. */
const SIDE_REQUEST = /^(Delete|Describe|Leave|Heartbeat)|Telemetry/
/** Healthy clients get these errors when they start, and after a rebalance or a reset. */
const ROUTINE_ERROR =
  /^(MEMBER_ID_REQUIRED|REBALANCE_IN_PROGRESS|OFFSET_OUT_OF_RANGE|TOPIC_ALREADY_EXISTS)$/

/** Returns the lasting failures of a consumer's requests, or of all requests. */
export function failuresOf(survey: Survey, consumer?: Consumer): Failure[] {
  const lasting = [...survey.journal.failures.values()].filter((one) => isLasting(survey, one))
  return consumer === undefined ? lasting : lasting.filter((one) => belongsTo(consumer, one))
}

function isLasting({ source }: Survey, { api, error, times, topics }: Failure): boolean {
  if (SIDE_REQUEST.test(api) || ROUTINE_ERROR.test(error)) return false
  if (!isRetriable(error)) return true
  // The topic may have been created since the lookup.
  if (api === 'Metadata') return !source.exists(topics[0]!)
  return times >= MIN_RETRIES
}

function belongsTo(consumer: Consumer, { group, clientId, topics }: Failure): boolean {
  if (!topics.every((topic) => consumer.topics.has(topic))) return false
  if (group !== undefined) return group === consumer.group
  return [...consumer.peers].some((peer) => peer.clientId === clientId)
}

export function isRetriable(error: string | undefined): boolean {
  return error === 'no response' || errorFacts(errors[error as ErrorName])?.retriable === true
}
