// Finds the dead letters whose key has a newer record in a compacted source. Such a dead letter
// would become the key's latest value, and compaction would then delete the newer one.
import { bufferOf } from '../../../base/buffer-view.ts'
import { getOrCreate } from '../../../base/maps.ts'
import type { Codecs } from '../../../protocol/records/index.ts'
import { describeTopicConfigs } from '../../client/admin/configs.ts'
import { type Client, consume, type ConsumedRecord } from '../../client/index.ts'
import type { Place } from './offset-set.ts'
import { proofIn } from './proof.ts'

interface Reading {
  readonly codecs: Codecs
  readonly signal?: AbortSignal | undefined
  readonly onRead?: (topic: string, count: number) => void
}

interface KeyLetters {
  /** The offset of the newest record of this key that has failed. */
  failedOffset: number
  readonly letters: Place[]
}

/** Returns false if the client may not describe the topic's configuration. */
export async function isCompacted(client: Client, topic: string): Promise<boolean> {
  const [described] = await describeTopicConfigs(client, [topic], ['cleanup.policy'])
  return described?.configs[0]?.value?.includes('compact') === true
}

/** The dead letters that are to return to one compacted topic. */
export class KeyedLetters {
  readonly #partitions = new Map<number, Map<string, KeyLetters>>()

  add({ key, partition, offset }: ConsumedRecord, failed: Place): void {
    if (key === null) return
    const keys = getOrCreate(this.#partitions, failed.partition, () => new Map())
    const own: KeyLetters = getOrCreate(keys, textOf(key), () => ({ failedOffset: 0, letters: [] }))
    own.failedOffset = Math.max(own.failedOffset, failed.offset)
    own.letters.push({ partition, offset })
  }

  /** A returned record is not newer than the one that it copies, so it does not count. */
  async outdated(client: Client, topic: string, query: Reading): Promise<Place[]> {
    const { codecs, signal, onRead } = query
    const found: Place[][] = []
    for (const [partition, keys] of this.#partitions) {
      let first = Infinity
      for (const { failedOffset } of keys.values()) first = Math.min(first, failedOffset)
      const from = new Map([[partition, first]])
      const options = { codecs, from, partitions: [partition], committed: true }
      for await (const records of consume(client, topic, { ...options, reset: () => 'earliest' })) {
        signal?.throwIfAborted()
        onRead?.(topic, records.length)
        for (const { key, offset, headers } of records) {
          const own = key === null ? undefined : keys.get(textOf(key))
          if (own !== undefined && offset > own.failedOffset && proofIn(headers) === undefined)
            found.push(own.letters.splice(0))
        }
      }
    }
    return found.flat()
  }
}

function textOf(key: Uint8Array): string {
  return bufferOf(key).toString('latin1')
}
