// Keeps the latest events of a trace within its limits, and counts those that it drops.
import { MAX_EVENTS, MAX_TRACE_BYTES, type TraceEvent } from './events.ts'

export class EventBuffer {
  omitted = 0
  #events: (TraceEvent | undefined)[] = []
  #first = 0
  #bytes = 0
  readonly #max: { readonly events: number; readonly bytes: number }

  constructor(max = { events: MAX_EVENTS, bytes: MAX_TRACE_BYTES }) {
    this.#max = max
  }

  add(event: TraceEvent): void {
    this.#events.push(event)
    this.#bytes += sizeOf(event)
    while (this.#events.length - this.#first > this.#max.events || this.#bytes > this.#max.bytes) {
      this.#bytes -= sizeOf(this.#events[this.#first]!)
      this.#events[this.#first++] = undefined
      this.omitted++
    }
    if (this.#first < this.#max.events) return
    this.#events = this.all()
    this.#first = 0
  }

  /** Returns the events in the order in which they were added. */
  all(): TraceEvent[] {
    return this.#events.slice(this.#first) as TraceEvent[]
  }
}

function sizeOf({ client, group, transaction, text, detail, topics, content }: TraceEvent): number {
  let size = 0
  for (const one of [client, group, transaction, text, detail]) size += one?.length ?? 0
  for (const topic of topics ?? []) size += topic.length
  if (content === undefined) return size
  for (const [name, value] of content.headers) size += name.length + (value?.bytes.length ?? 0)
  return size + (content.key?.bytes.length ?? 0) + (content.value?.bytes.length ?? 0)
}
