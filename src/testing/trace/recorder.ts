// Records the trace of one cluster. Most events are final when they are added. Folded repetitions,
// hazards and findings can still change, so they are kept apart until the next reset.
import type { Clock } from '../../../base/clock.ts'
import { EventBuffer } from '../../addons/trace/event-buffer.ts'
import type { EventFields, RecordContent, TraceEvent } from '../../addons/trace/events.ts'
import type { Finding } from '../../telemetry/finding.ts'
import { FIXTURE_CLIENT_ID } from '../../telemetry/own-clients.ts'
import { describeEvent, type EventData } from '../hazards/wording.ts'

/** Past these limits, the oldest entries become final. */
const MAX_FOLDING_CLIENTS = 1000
const MAX_FOLDS_PER_CLIENT = 20
const MAX_OPEN_HAZARDS = 1000
/** Keeps the times of one millisecond's events distinct. */
const TIME_STEP_MS = 0.001

interface Fold extends TraceEvent {
  count?: number | undefined
  heartbeats?: number | undefined
  durationMs?: number | undefined
}

export class TraceRecorder {
  /** The final events since the last reset. */
  buffer = new EventBuffer()
  /** Also receives each final event. */
  onEvent: ((event: TraceEvent) => void) | undefined
  readonly #clock: Clock
  readonly #findings: () => readonly Finding[]
  /** The repetitions that each client is in the middle of, by their text. */
  readonly #folds = new Map<string | undefined, Map<string, Fold>>()
  #hazards: { readonly time: number; readonly facts: EventData }[] = []
  #lastTime: number

  /** `clock` must be the real clock, because test runners report real times. */
  constructor(clock: Clock, findings: () => readonly Finding[], after = 0) {
    this.#lastTime = after
    this.#clock = clock
    this.#findings = findings
  }

  /** Returns a time that is later than all earlier results. */
  now(): number {
    return (this.#lastTime = Math.max(this.#clock.now(), this.#lastTime + TIME_STEP_MS))
  }

  add(fields: EventFields & { readonly content?: RecordContent }, time = this.now()): void {
    this.#endFolds(fields.client)
    this.#storeEvent({ ...fields, time })
  }

  /** Counts the event as a repetition, unless its client has done something new since the last. */
  fold(fields: EventFields, time = this.now()): void {
    const { client, text = '' } = fields
    const known = this.#folds.get(client)?.get(text)
    if (known !== undefined) {
      known.count = (known.count ?? 1) + 1
      known.durationMs = Math.round(time - known.time)
      return
    }
    if ((this.#folds.get(client)?.size ?? 0) >= MAX_FOLDS_PER_CLIENT) this.#endFolds(client)
    if (this.#folds.size >= MAX_FOLDING_CLIENTS) this.#endFolds(this.#folds.keys().next().value)
    const folds = this.#folds.get(client) ?? new Map<string, Fold>()
    this.#folds.set(client, folds.set(text, { ...fields, time }))
  }

  /** Counts a heartbeat with the client's idle polls. */
  heartbeat(client: string): void {
    const poll = [...(this.#folds.get(client)?.values() ?? [])].find(({ kind }) => kind === 'poll')
    if (poll !== undefined) poll.heartbeats = (poll.heartbeats ?? 0) + 1
  }

  /** The hazard updates `facts` as the client reacts. */
  hazardFired(facts: EventData): void {
    this.#hazards.push({ time: this.now(), facts })
    if (this.#hazards.length > MAX_OPEN_HAZARDS)
      this.#storeEvent(hazardEvent(this.#hazards.shift()!))
  }

  /** Returns the current state of the events that are not final. */
  pending(): TraceEvent[] {
    return [
      ...[...this.#folds.values()].flatMap((folds) => [...folds.values()]),
      ...this.#hazards.map(hazardEvent),
      ...this.#findings().map(findingEvent),
    ]
  }

  /** Returns all events since the last reset, in no particular order. */
  events(): TraceEvent[] {
    return [...this.buffer.all(), ...this.pending()]
  }

  /** Starts over. `findings` are those from before the reset changed anything. */
  reset(findings: readonly Finding[]): void {
    const pending = this.pending().filter(({ kind }) => kind !== 'finding')
    for (const event of [...pending, ...findings.map(findingEvent)]) this.#storeEvent(event)
    this.restart(new EventBuffer())
    this.add({ kind: 'reset', text: 'Reset the broker' })
  }

  /** Discards the events that are not final, and continues in another buffer. */
  restart(buffer: EventBuffer): void {
    this.#folds.clear()
    this.#hazards = []
    this.buffer = buffer
  }

  #endFolds(client: string | undefined): void {
    const folds = this.#folds.get(client)
    if (folds === undefined) return
    this.#folds.delete(client)
    for (const fold of folds.values()) this.#storeEvent(fold)
  }

  #storeEvent(event: TraceEvent): void {
    this.buffer.add(event)
    this.onEvent?.(event)
  }
}

/** Returns undefined for the fixture's client, whose events belong to the test's own lane. */
export function laneOf(clientId: string | null): string | undefined {
  return clientId === FIXTURE_CLIENT_ID ? undefined : (clientId ?? '')
}

function hazardEvent({ time, facts }: { time: number; facts: EventData }): TraceEvent {
  const { kind: name, clientId, topic, partition, offset, group, outcome } = facts
  const { message: text, advice } = describeEvent(facts)
  const about = { client: laneOf(clientId), topic, partition, offset, group }
  return { time, kind: 'hazard', name, text, advice, outcome, ...about }
}

function findingEvent(finding: Finding): TraceEvent {
  const { kind: name, message: text, fix: advice, topic, partition, offset, group } = finding
  const about = { client: laneOf(finding.clientId), topic, partition, offset, group }
  // A finding follows the events of its millisecond, which are its evidence.
  return {
    time: finding.timestamp + 1 - TIME_STEP_MS,
    kind: 'finding',
    name,
    text,
    advice,
    ...about,
  }
}
