// A stream application: reads a topic, keeps a table of it, and writes each change of the table to
// another topic. Its topology runs in the driver that also tests topologies. That topic is also the
// table's changelog: after a crash or a rebalance the table is restored from it.
import { StreamsBuilder } from '../streams/streams-builder.ts'
import { Serdes } from '../streams/serdes.ts'
import { type TestOutputTopic, TopologyTestDriver } from '../streams/test-driver.ts'
import type { Client } from '../../client/client.ts'
import { consume, type ConsumedRecord } from '../../client/consume.ts'
import { partitionOfKey } from '../../client/partitioner.ts'
import { produce } from '../../client/produce.ts'
import type { Makes } from './acts.ts'
import { codecs } from '../../simulation/clients/batches.ts'
import type { Work } from '../../simulation/clients/consumer-client.ts'
import { isNumber } from '../../simulation/shown-text.ts'

export interface StreamOptions {
  readonly client: Client
  readonly from: string
  readonly to: string
  readonly makes: Makes
  /** Told the whole table after each change. */
  readonly changed: (rows: Readonly<Record<string, string>>) => void
}

const STORE = 'table'
const TEXT = { key: Serdes.string, value: Serdes.string }

/** What a consumer has to do to be such an application. */
export function streamWork({ client, from, to, makes, changed }: StreamOptions): Work {
  let table = new StreamTable(from, to, makes)
  return {
    async begin(partitions) {
      table = new StreamTable(from, to, makes)
      const count = (await client.topic(from)).partitions.length
      client.forget(to)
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
  /** Rows from the changelog, until a new record moves them into the driver's store. */
  readonly #restored = new Map<string, number>()

  constructor(from: string, to: string, makes: Makes) {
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

  /** Takes a record of the changelog. Other writers may have put text there: that is skipped. */
  restore(key: string, value: string | null): void {
    if (value === null) this.#restored.delete(key)
    else if (isNumber(value)) this.#restored.set(key, Number(value))
  }

  /** Returns what the record has changed. */
  take({ key, value, timestamp }: ConsumedRecord): { key: Buffer; value: Buffer }[] {
    // Without a key it belongs to no row.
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
