// A producer that writes records at a fixed interval. It cycles through its keys, or favours one
// hot key. The records of each key are numbered to make their order visible.
import type { Alarm } from '../../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { Producer } from '../../client/producer/producer.ts'
import type { Action } from './acts.ts'
import type { ClientRow } from './tables.ts'

type SteadyLoad = Extract<Action, { readonly do: 'flow' }>

/** These keys spread evenly over both two and three partitions. */
const KEYS = ['anna', 'bob', 'zoe', 'mia', 'dan', 'leo']
/** With a hot key, one in this many records takes the next key in KEYS. The rest use KEYS[0]. */
const HOT_KEY_CYCLE = 10
/** The producer stops after this many records, because the page keeps every record in memory. */
const MAX_RECORDS = 500
/** The limit of unacknowledged records. At the limit, the producer skips a write. */
const MAX_IN_FLIGHT = 20
const MIN_INTERVAL_MS = 100

export class SteadyProducer {
  readonly #client: Client
  readonly #onChange: (what: Partial<ClientRow>) => void
  #producer: Producer
  #load!: SteadyLoad
  #alarm: Alarm | undefined
  readonly #numbers = new Map<string, number>()
  #turns = 0
  #remaining = 0
  #inFlight = 0
  #written = 0

  constructor(client: Client, changed: (what: Partial<ClientRow>) => void) {
    this.#client = client
    this.#onChange = changed
    this.#producer = new Producer({ client })
  }

  set(flow: SteadyLoad): void {
    this.#load = flow
    this.#remaining = MAX_RECORDS
    this.#alarm?.cancel()
    if (flow.everyMs > 0) this.#write()
    this.#publishState()
  }

  /** Refreshes a topic's partition count, as clients do after metadata.max.age.ms. */
  refresh(topic: string): void {
    this.#client.invalidateTopic(topic)
    this.#producer = new Producer({ client: this.#client })
  }

  #write(): void {
    const { clock } = this.#client
    const { topic, everyMs } = this.#load
    if (this.#remaining === 0) return this.set({ ...this.#load, everyMs: 0 })
    const next = clock.monotonic() + Math.max(MIN_INTERVAL_MS, everyMs)
    this.#alarm = clock.at(next, () => this.#write())
    if (this.#inFlight >= MAX_IN_FLIGHT) return
    const key = this.#nextKey()
    const number = (this.#numbers.get(key) ?? 0) + 1
    this.#numbers.set(key, number)
    this.#remaining--
    this.#inFlight++
    const value = Buffer.from(`${key} ${number}`)
    this.#producer.send(
      topic,
      { key: Buffer.from(key), value, timestamp: clock.now() },
      (error) => {
        this.#inFlight--
        if (error === null) this.#written++
        this.#publishState()
      },
    )
  }

  #nextKey(): string {
    const turn = this.#turns++
    if (!this.#load.hasHotKey) return KEYS[turn % KEYS.length]!
    return KEYS[turn % HOT_KEY_CYCLE === 0 ? (turn / HOT_KEY_CYCLE) % KEYS.length : 0]!
  }

  #publishState(): void {
    const state = this.#load.everyMs > 0 ? 'writing' : 'stopped'
    this.#onChange({ state, flow: { ...this.#load, written: this.#written } })
  }
}
