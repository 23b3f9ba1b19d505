// Warns if results carry event times that are older than the retention of their output topic.
//
// Only the first result of each batch is checked.
//
// There is no warning without the DescribeConfigs permission.
import type { Clock } from '../../../../base/clock.ts'
import type { Warnings } from '../../../../base/warnings.ts'
import type { Client } from '../../../client/index.ts'
import { printedCommand } from '../../../client/printed-command.ts'
import { timestampRetentionMs } from '../../../client/admin/retention.ts'
import { describeTime } from '../failure-policy.ts'
import type { Names } from './plan.ts'

interface OutputRetentionOptions {
  readonly client: Client
  readonly clock: Clock
  readonly warnings: Warnings
  readonly names: Names
}

/** Younger results cause no request for the configuration. */
const MIN_AGE_MS = 3_600_000
/** Processing waits for the configuration at most this long, once for each topic. */
const TIMEOUT_MS = 1500

export class OutputRetention {
  readonly #options: OutputRetentionOptions
  readonly #retentionsMs = new Map<string, number>()
  /** An old timestamp of each topic that was written since the last `check`. */
  readonly #unchecked = new Map<string, number>()

  constructor(options: OutputRetentionOptions) {
    this.#options = options
  }

  note(topic: string, timestamp: number): void {
    const { clock, names } = this.#options
    const isOld = timestamp < clock.now() - (this.#retentionsMs.get(topic) ?? MIN_AGE_MS)
    if (isOld && !names.isOwn(topic)) this.#unchecked.set(topic, timestamp)
  }

  /** Called after a delivery, when the topics exist. Stays silent without DescribeConfigs. */
  async check(): Promise<void> {
    const { clock, warnings } = this.#options
    for (const [topic, timestamp] of this.#unchecked) {
      this.#unchecked.delete(topic)
      // A request without a response would block the connections of the shared client.
      const client = this.#options.client.fork()
      const alarm = clock.at(clock.monotonic() + TIMEOUT_MS, () => void client.close())
      const retentionMs = await timestampRetentionMs(client, topic).catch(() => Infinity)
      alarm.cancel()
      await client.close()
      const isExpired = timestamp < clock.now() - retentionMs
      this.#retentionsMs.set(topic, isExpired ? Infinity : retentionMs)
      if (!isExpired) continue
      const words = ['topics', 'alter', topic, '--config', 'retention.ms=-1']
      warnings.raise(
        `expired output ${topic}`,
        `Retention can delete the results in ${topic} at its next check: one has the timestamp ` +
          `${describeTime(timestamp)}, which is older than the topic's retention.ms (${retentionMs}). ` +
          'To keep them, raise retention.ms above the age of the events, for example with: ' +
          printedCommand(client.target, ...words),
      )
    }
  }
}
