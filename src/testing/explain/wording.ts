// The parts of an explanation's sentences.
import { joinShortened, plural } from '../../../base/number-text.ts'
import { type Position, positionText } from '../../addons/trace/events.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import type { Failure, Journal } from '../clients/journal.ts'

/** Stands in for the client ID of seeded and restored records. */
export const SET_UP = 'the set-up'
export const BY_FAULT_RULE = ' because of a fault rule'
const MAX_NAMES = 3

/** A place at which the records may have stopped. */
export interface Stop {
  /** A sentence about what the broker saw. */
  readonly fact: string
  /** Identifies a consumer in trouble or a rejected write, which other stops never displace. */
  readonly id?: string
  /** The failed request whose error the fact names. */
  readonly failure?: NamedFailure | undefined
  /** A sentence about the keys that are missing, which comes first. */
  readonly lost?: string | undefined
  /** A sentence that is marked as an inference. */
  readonly guess?: string | undefined
  /** Whether the guess is about a window of Kafka Streams, which no fact would suggest. */
  readonly mayBeHeld?: boolean
  /**
   * A healthy application never shows something 'broken', and rarely something 'unusual'. It often
   * looks 'usual', as when a service only stores the records that it receives.
   */
  readonly rank: 'broken' | 'unusual' | 'usual'
  readonly record?: Position | undefined
  /** The topics without a consumer that the fact is about. */
  readonly unread?: readonly string[]
}

interface NamedFailure {
  readonly clientId: string
  readonly group?: string | undefined
  readonly error?: string | undefined
}

export function writerName({ clientId }: { readonly clientId: string }): string {
  if (clientId === FIXTURE_CLIENT_ID) return 'the test'
  if (clientId === 'samsa-mqtt') return 'the MQTT port'
  if (clientId === SET_UP) return clientId
  return clientId === '' ? 'a client without an ID' : `client ${clientId}`
}

export function names(all: Iterable<string>, conjunction = 'and'): string {
  const distinct = [...new Set(all)]
  if (distinct.length < 2 || distinct.length > MAX_NAMES) return joinShortened(distinct, MAX_NAMES)
  return `${distinct.slice(0, -1).join(', ')} ${conjunction} ${distinct.at(-1)}`
}

/** Names the first of several records, and counts the others. */
export function recordsText(first: Position, count: number): string {
  return positionText(first) + (count > 1 ? ` and ${plural(count - 1, 'later record')}` : '')
}

/** Returns '' for once. */
export function timesText(times: number): string {
  return times < 2 ? '' : times === 2 ? ' twice' : ` ${times} times`
}

export function sinceText({ since }: Journal): string {
  return since === -Infinity ? 'since the broker started' : 'since the last reset'
}

export function failureText({ api, topics, error, times, isInjected }: Failure): string {
  const about = topics.length === 0 ? '' : ` for ${names(topics)}`
  const cause = isInjected ? BY_FAULT_RULE : ''
  return `${api} request${about} failed${timesText(times)} with ${error}${cause}`
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
