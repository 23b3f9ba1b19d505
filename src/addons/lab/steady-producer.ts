// A producer that writes by itself, a record every so often. Its keys take turns, or one of them
// is hot. The records of each key are numbered, so that their order can be seen.
import type { Alarm } from '../../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { Producer } from '../../client/producer.ts'
import type { Act } from './acts.ts'
import type { ClientRow } from './tables.ts'

type Flow = Extract<Act, { readonly do: 'flow' }>

/** They spread evenly over two and over three partitions. */
const KEYS = ['anna', 'bob', 'zoe', 'mia', 'dan', 'leo']
/** With a hot key, only one record of so many has another. */
const HOT_TURNS = 10
/** It stops by itself then: the page keeps every record. */
const MOST_RECORDS = 500
/** Records without an answer; above it the producer skips its turn. */
const MOST_SENDING = 20
const LEAST_EVERY_MS = 100

export class SteadyProducer {
  readonly #client: Client
  readonly #changed: (what: Partial<ClientRow>) => void
  #producer: Producer
  #flow!: Flow
  #alarm: Alarm | undefined
  readonly #numbers = new Map<string, number>()
  #turns = 0
  #left = 0
  #sending = 0
  #written = 0

  constructor(client: Client, changed: (what: Partial<ClientRow>) => void) {
    this.#client = client
    this.#changed = changed
    this.#producer = new Producer({ client })
  }

  set(flow: Flow): void {
    this.#flow = flow
    this.#left = MOST_RECORDS
    this.#alarm?.cancel()
    if (flow.everyMs > 0) this.#write()
    this.#tell()
  }

  /** Asks anew how many partitions a topic has, as clients do after metadata.max.age.ms. */
  refresh(topic: string): void {
    this.#client.forget(topic)
    this.#producer = new Producer({ client: this.#client })
  }

  #write(): void {
    const { clock } = this.#client
    const { topic, everyMs } = this.#flow
    if (this.#left === 0) return this.set({ ...this.#flow, everyMs: 0 })
    const next = clock.monotonic() + Math.max(LEAST_EVERY_MS, everyMs)
    this.#alarm = clock.at(next, () => this.#write())
    if (this.#sending >= MOST_SENDING) return
    const key = this.#nextKey()
    const number = (this.#numbers.get(key) ?? 0) + 1
    this.#numbers.set(key, number)
    this.#left--
    this.#sending++
    const value = Buffer.from(`${key} ${number}`)
    this.#producer.send(
      topic,
      { key: Buffer.from(key), value, timestamp: clock.now() },
      (error) => {
        this.#sending--
        if (error === null) this.#written++
        this.#tell()
      },
    )
  }

  #nextKey(): string {
    const turn = this.#turns++
    if (!this.#flow.hasHotKey) return KEYS[turn % KEYS.length]!
    return KEYS[turn % HOT_TURNS === 0 ? (turn / HOT_TURNS) % KEYS.length : 0]!
  }

  #tell(): void {
    const state = this.#flow.everyMs > 0 ? 'writing' : 'stopped'
    this.#changed({ state, flow: { ...this.#flow, written: this.#written } })
  }
}
