// Prints the broker's events to the log of `samsa start`, and limits repeats.
//
// A node prints no events for the changes that it replays from its logs. Group events do not wait
// for replication, so a new coordinator can report a member's removal again.
import { isLogged } from '../../../base/logger.ts'
import { isInternalTopic } from '../../broker/handlers/metadata/internal-topics.ts'
import type { BrokerEvent } from '../../telemetry/broker-event.ts'
import { eventText, losesLeader } from './event-text.ts'
import type { PortEnvironment } from './other-ports.ts'

const WINDOW_MS = 60_000
export const MAX_LINES_PER_SUBJECT = 20
export const MAX_LINES_PER_KIND = 200

export class EventLog {
  #isServing = false
  /** The latest election during startup, which is printed once the node is ready. */
  #election: BrokerEvent | undefined
  readonly #environment: Pick<PortEnvironment, 'context' | 'config' | 'log'>
  readonly #counts = new Map<string, number>()
  #windowEnd = 0

  constructor(environment: Pick<PortEnvironment, 'context' | 'config' | 'log'>) {
    this.#environment = environment
  }

  /** False during startup and shutdown, when only handovers to other brokers are printed. */
  set isServing(isServing: boolean) {
    this.#isServing = isServing
    if (isServing && this.#election !== undefined) this.#print(this.#election)
  }

  readonly onEvent = (event: BrokerEvent): void => {
    if (this.#isServing || isHandover(event)) this.#print(event)
    else if (event.kind === 'controller-elected') this.#election = event
  }

  /** The broker has logged the warning, but a cluster's user sees only the launcher's terminal. */
  readonly onRecordsLost = (warning: string): void => {
    this.#environment.context.tellLauncher({ recordsLost: warning })
  }

  #print(event: BrokerEvent): void {
    const { context, config, log } = this.#environment
    const isJson = config.get('samsa.log.format') === 'json'
    const level = !isJson && isInternal(event) ? 'debug' : 'info'
    if (!isLogged(level, log.level ?? 'info')) return
    const remaining = this.#takeLine(`${level} ${event.kind}`, event)
    if (remaining < 0) return
    const note = remaining === 0 ? ' (similar lines are suppressed for up to a minute)' : ''
    const text = eventText(event) + note
    log[level](text, isJson ? { event: event.kind } : {})
    if (!('isController' in event) || event.isController) context.tellLauncher({ change: text })
  }

  /** Returns how many similar lines may follow in this window, or -1 if this one is suppressed. */
  #takeLine(kind: string, event: BrokerEvent): number {
    const now = this.#environment.context.clock.monotonic()
    if (now >= this.#windowEnd) {
      this.#counts.clear()
      this.#windowEnd = now + WINDOW_MS
    }
    const subject = `${kind} ${subjectOf(event)}`
    const ofKind = (this.#counts.get(kind) ?? 0) + 1
    const ofSubject = (this.#counts.get(subject) ?? 0) + 1
    const remaining = Math.min(MAX_LINES_PER_KIND - ofKind, MAX_LINES_PER_SUBJECT - ofSubject)
    if (remaining >= 0) this.#counts.set(kind, ofKind).set(subject, ofSubject)
    return remaining
  }
}

function isHandover(event: BrokerEvent): boolean {
  if (event.kind !== 'partitions-changed') return false
  return event.changes.some(({ before, after }) => before.leader >= 0 && after.leader >= 0)
}

/** Whether the event concerns only internal topics, and leaves none of them without a leader. */
function isInternal(event: BrokerEvent): boolean {
  if ('topic' in event) return isInternalTopic(event.topic)
  if ('changes' in event)
    return event.changes.every((change) => isInternalTopic(change.topic) && !losesLeader(change))
  if ('node' in event || 'group' in event) return false
  const partitions = 'partition' in event ? [event.partition] : event.partitions
  return partitions.every((name) => isInternalTopic(name.replace(/-\d+$/, '')))
}

function subjectOf(event: BrokerEvent): string {
  if ('node' in event) return `${event.node}`
  if ('group' in event) return event.group
  if ('topic' in event) return event.topic
  if (!('changes' in event)) return event.cause
  // A flapping ISR must not hide a new leader.
  return `${event.cause} ${event.changes.some(({ before, after }) => before.leader !== after.leader)}`
}
