// Stops an application before it writes results that the retention of their topic deletes at once.
//
// A broker deletes whole segments, oldest first. Old results are therefore kept as long as a newer
// record before them or in their batch. A configuration that cannot be read stops nothing.
import type { Clock } from '../../../../base/clock.ts'
import { timestampRetentionMs } from '../../../client/admin/retention.ts'
import { type Client, listOffsets, type RecordBuffer } from '../../../client/index.ts'
import { printedCommand } from '../../../client/printed-command.ts'
import { StreamsError } from '../errors.ts'
import { describeTime } from '../failure-policy.ts'
import type { Names } from './plan.ts'

interface OutputRetentionOptions {
  readonly client: Client
  readonly clock: Clock
  readonly names: Names
}

/** Younger results cause no request for the configuration. */
const MIN_AGE_MS = 3_600_000
/** A delivery waits for the configuration at most this long. */
const TIMEOUT_MS = 1500

export class OutputRetention {
  readonly #options: OutputRetentionOptions
  readonly #retentionsMs = new Map<string, number>()

  constructor(options: OutputRetentionOptions) {
    this.#options = options
  }

  /** Rejects with the StreamsError EXPIRED_OUTPUT. The topic must exist. */
  async check(results: RecordBuffer): Promise<void> {
    const { client, clock, names } = this.#options
    const { topic } = results
    const knownMs = this.#retentionsMs.get(topic)
    if (knownMs === Infinity || names.isOwn(topic)) return
    const newest = results.maxTimestamps(await client.topic(topic))
    if (partitionsBefore(newest, clock.now() - (knownMs ?? MIN_AGE_MS)).length === 0) return

    const retentionMs = knownMs ?? (await this.#fetchRetentionMs(topic))
    const oldestKept = clock.now() - retentionMs
    const old = partitionsBefore(newest, oldestKept)
    if (old.length === 0) return
    const kept = await listOffsets(client, topic, old, Math.ceil(oldestKept))
    const partition = old.find((one) => (kept.get(one) ?? -1) < 0)
    if (partition === undefined) return
    // The retention may have been raised while the application was running.
    if (knownMs !== undefined && (await this.#fetchRetentionMs(topic)) !== knownMs)
      return this.check(results)

    const words = ['topics', 'alter', topic, '--config', 'retention.ms=-1']
    throw new StreamsError(
      'EXPIRED_OUTPUT',
      `Cannot write results to ${topic}-${partition}, because retention would delete them at its ` +
        `next check: the newest has the timestamp ${describeTime(newest.get(partition)!)}, which ` +
        `is older than the topic's retention.ms (${retentionMs}). Raise retention.ms above the ` +
        `age of the events and start again, for example with: ${printedCommand(client.target, ...words)}`,
    )
  }

  async #fetchRetentionMs(topic: string): Promise<number> {
    const { clock } = this.#options
    // A request without a response would block the connections of the shared client.
    const client = this.#options.client.fork()
    const alarm = clock.at(clock.monotonic() + TIMEOUT_MS, () => void client.close())
    const retentionMs = await timestampRetentionMs(client, topic).catch(() => Infinity)
    alarm.cancel()
    await client.close()
    this.#retentionsMs.set(topic, retentionMs)
    return retentionMs
  }
}

function partitionsBefore(newest: ReadonlyMap<number, number>, time: number): number[] {
  return [...newest].filter(([, timestamp]) => timestamp < time).map(([partition]) => partition)
}
