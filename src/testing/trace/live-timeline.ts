// Records the console's live timeline. It puts a RequestTracer in front of a running broker's
// interceptor, and removes it on a pause, so that requests cost nothing at other times.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'
import { EventBuffer } from '../../addons/trace/event-buffer.ts'
import type {
  ArrivedRequest,
  Interceptor,
  InterceptorSlot,
  Intervention,
} from '../../broker/handlers/dispatch/interceptor.ts'
import type { Finding } from '../../telemetry/finding.ts'
import { FIXTURE_CLIENT_ID, isInternalClient } from '../../telemetry/own-clients.ts'
import {
  MAX_EVENTS_PER_SECOND,
  MAX_UNWATCHED_MS,
  TIMELINE_LIMITS,
  type TimelineQuery,
  type TimelineReport,
} from '../../telemetry/timeline.ts'
import { type ResponseListener, listText } from './api-tracer.ts'
import { TraceRecorder } from './recorder.ts'
import { RequestTracer } from './request-tracer.ts'

const RECORD_APIS: ReadonlySet<string> = new Set(['Produce', 'Fetch', 'ShareFetch'])
const TICK_MS = 1000

/** The time from a start to the next pause. */
interface Recording {
  readonly tracer: RequestTracer
  /** The broker's own interceptor, which it has if it serves a control port. */
  readonly inner: Interceptor | null
}

export class LiveTimeline {
  readonly #slot: InterceptorSlot
  readonly #clock: Clock
  readonly #log: Logger
  #state: TimelineReport['state'] = 'off'
  #recording: Recording | undefined
  #buffer = new EventBuffer(TIMELINE_LIMITS)
  #findings: readonly Finding[] = []
  /** The wall-clock time of the last start or clear. Earlier findings are not shown. */
  #since = 0
  #skippedCount = 0
  #eventsThisSecond = 0
  #requestedAt = 0
  #alarm: Alarm | undefined

  constructor(slot: InterceptorSlot, clock: Clock, log: Logger) {
    this.#slot = slot
    this.#clock = clock
    this.#log = log
  }

  handle({ action }: TimelineQuery, findings: readonly Finding[]): TimelineReport {
    this.#requestedAt = this.#clock.monotonic()
    this.#findings = findings
    if (action === 'start') this.#start()
    if (action === 'pause') this.#pause('paused')
    if (action === 'clear') this.#clear()
    const events =
      action === 'read' ? (this.#recording?.tracer.recorder.events() ?? this.#buffer.all()) : []
    return {
      state: this.#state,
      events,
      omitted: this.#buffer.omitted,
      skipped: this.#skippedCount,
    }
  }

  #start(): void {
    if (this.#recording !== undefined) return
    this.#since = this.#clock.now()
    const findings = () => this.#findings.filter(({ timestamp }) => timestamp >= this.#since)
    const recorder = new TraceRecorder(this.#clock, findings, this.#buffer.all().at(-1)?.time)
    recorder.buffer = this.#buffer
    recorder.onEvent = () => {
      this.#eventsThisSecond++
    }
    const tracer = new RequestTracer(recorder, ({ node, connection }, topic, index) =>
      node.observer?.groupOf?.(connection, topic, index),
    )
    const inner = this.#slot.interceptor
    const recording = { tracer, inner }
    this.#recording = recording
    this.#state = 'recording'
    this.#slot.interceptor = {
      arrived: (arrived) => this.#onRequest(recording, arrived),
      waitingList: (connection, apiKey) => inner?.waitingList?.(connection, apiKey),
      transactionTimedOut(id, timeoutMs) {
        inner?.transactionTimedOut?.(id, timeoutMs)
        tracer.transactionTimedOut(id, timeoutMs)
      },
      topicsCleared(topics) {
        inner?.topicsCleared?.(topics)
        if (topics.length === 0) return
        const text = `Emptied ${listText(topics)}`
        recorder.add({ kind: 'admin', text, topics, outcome: 'deleted' })
      },
    }
    this.#slot.completeFetches()
    this.#tick()
  }

  #pause(state: 'paused' | 'unwatched', text = 'Recording paused'): void {
    if (this.#recording === undefined) return
    const { recorder } = this.#recording.tracer
    this.#slot.interceptor = this.#recording.inner
    this.#recording = undefined
    this.#state = state
    this.#alarm?.cancel()
    for (const event of recorder.pending()) this.#buffer.add(event)
    this.#buffer.add({ kind: 'gap', text, time: recorder.now() })
    // Open connections still report to this recorder when they close.
    recorder.restart(new EventBuffer({ events: 0, bytes: 0 }))
  }

  #clear(): void {
    this.#buffer = new EventBuffer(TIMELINE_LIMITS)
    this.#skippedCount = 0
    this.#since = this.#clock.now()
    if (this.#recording === undefined) this.#state = 'off'
    else this.#recording.tracer.recorder.restart(this.#buffer)
  }

  #tick(): void {
    const now = this.#clock.monotonic()
    if (now - this.#requestedAt >= MAX_UNWATCHED_MS) return this.#pause('unwatched')
    this.#eventsThisSecond = 0
    this.#alarm = this.#clock.at(now + TICK_MS, () => this.#tick())
  }

  #onRequest(recording: Recording, arrived: ArrivedRequest): Intervention | null {
    const traced = this.#catchTracerErrors(() => this.#trace(recording, arrived))
    const effect = recording.inner?.arrived(arrived) ?? null
    if (traced === undefined) return effect
    const response = (given: unknown): unknown => {
      const sent = effect?.response === undefined ? given : effect.response(given)
      if (this.#recording === recording)
        this.#catchTracerErrors(() => traced(sent, effect?.loseResponse === true))
      return sent
    }
    return { ...effect, response }
  }

  #trace({ tracer }: Recording, arrived: ArrivedRequest): ResponseListener | undefined {
    const { api, clientId } = arrived
    if (isInternalClient(clientId) || clientId === FIXTURE_CLIENT_ID) {
      // Offsets start over after a deletion, so it is shown in the broker's own lane.
      if (api.name !== 'DeleteTopics') return undefined
      return tracer.arrived({ ...arrived, clientId: FIXTURE_CLIENT_ID })
    }
    if (this.#eventsThisSecond >= MAX_EVENTS_PER_SECOND && RECORD_APIS.has(api.name)) {
      this.#skippedCount++
      return undefined
    }
    return tracer.arrived(arrived)
  }

  /** A bug in the tracer must not fail a client's request. */
  #catchTracerErrors<Result>(run: () => Result): Result | undefined {
    try {
      return run()
    } catch (error) {
      this.#log.error('The timeline could not record a request', { error: String(error) })
      this.#pause('paused', "Recording paused after an error. See the broker's log.")
      return undefined
    }
  }
}
