// A stream application that aggregates a topic into a table and writes each change to an output
// topic. Its topology runs in TopologyTestDriver. The output topic is also the changelog, from
// which the table is restored after a crash or a rebalance.
import { StreamsBuilder } from '../streams/streams-builder.ts'
import { Serdes } from '../streams/serdes.ts'
import { type TestOutputTopic, TopologyTestDriver } from '../streams/test-driver.ts'
import type { Client } from '../../client/client.ts'
import { consume, type ConsumedRecord } from '../../client/readers/consume.ts'
import { partitionOfKey } from '../../client/partitioner.ts'
import { produce } from '../../client/producer/produce.ts'
import type { Aggregation } from './acts.ts'
import { codecs } from '../../simulation/clients/batches.ts'
import type { Work } from '../../simulation/clients/consumer-client.ts'
import { isNumber } from '../../simulation/shown-text.ts'

export interface StreamOptions {
  readonly client: Client
  readonly from: string
  readonly to: string
  readonly makes: Aggregation
  /** Called with the whole table after each change. */
  readonly changed: (rows: Readonly<Record<string, string>>) => void
}

const STORE = 'table'
const TEXT = { key: Serdes.string, value: Serdes.string }

/** Returns the callbacks that turn a consumer into a stream application. */
export function streamWork({ client, from, to, makes, changed }: StreamOptions): Work {
  let table = new StreamTable(from, to, makes)
  return {
    async begin(partitions) {
      table = new StreamTable(from, to, makes)
      const count = (await client.topic(from)).partitions.length
      client.invalidateTopic(to)
      for await (const records of consume(client, to, { codecs })) {
        for (const { key, value } of records) {
          if (key === null || !partitions.includes(partitionOfKey(key, count))) continue
          table.restore(Buffer.from(key).toString(), value && Buffer.from(value).toString())
        }
      }
      changed(table.rows)
    },
    async take(record) {
      const changes = table.take(record)
      changed(table.rows)
      if (changes.length === 0) return
      await produce(client, to, changes)
    },
  }
}

class StreamTable {
  readonly #from: string
  readonly #driver: TopologyTestDriver
  readonly #output: TestOutputTopic<string, string>
  /** Rows restored from the changelog. The next record of a key moves its row into the store. */
  readonly #restored = new Map<string, number>()

  constructor(from: string, to: string, makes: Aggregation) {
    const builder = new StreamsBuilder()
    const how = { as: STORE, value: Serdes.double }
    const groups = builder
      .stream(from, TEXT)
      .filter((_key, value) => makes === 'count' || isNumber(value))
      .groupByKey()
    const add = (key: string, value: string, sum: number): number => {
      const before = this.#restored.get(key) ?? sum
      this.#restored.delete(key)
      return before + (makes === 'count' ? 1 : Number(value))
    }
    groups
      .aggregate(() => 0, add, how)
      .toStream()
      .mapValues(String, Serdes.string)
      .to(to, TEXT)
    this.#from = from
    this.#driver = new TopologyTestDriver(builder.build())
    this.#output = this.#driver.createOutputTopic(to, TEXT.key, TEXT.value)
  }

  /** Applies a changelog record. Non-numeric values from other producers are skipped. */
  restore(key: string, value: string | null): void {
    if (value === null) this.#restored.delete(key)
    else if (isNumber(value)) this.#restored.set(key, Number(value))
  }

  /** Processes an input record and returns the resulting changelog records. */
  take({ key, value, timestamp }: ConsumedRecord): { key: Buffer; value: Buffer }[] {
    // A record without a key belongs to no row.
    if (key === null) return []
    this.#driver.pipeBytes(this.#from, { key, value, timestamp, headers: [] })
    return this.#output.readKeyValuesToList().map(([name, now]) => {
      return { key: Buffer.from(name ?? ''), value: Buffer.from(now ?? '') }
    })
  }

  get rows(): Readonly<Record<string, string>> {
    const store = this.#driver.getKeyValueStore(STORE, Serdes.string, Serdes.double)
    return Object.fromEntries(
      [...this.#restored, ...store.all()]
        .toSorted(([one], [other]) => (one < other ? -1 : 1))
        .map(([key, value]) => [key, String(value)]),
    )
  }
}
