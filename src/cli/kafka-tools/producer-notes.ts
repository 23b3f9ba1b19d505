// Explains on a terminal where the console producer differs from the one that a tutorial describes.
import { errors } from '../../../protocol/errors.ts'
import { type Client, hasCode } from '../../client/index.ts'
import type { ProduceResult } from '../../client/producer/produce.ts'
import { LAYOUT_VARIABLE } from '../../config/kafka-layout.ts'
import type { CommandContext } from '../shared/context.ts'
import { notice } from '../shared/notice.ts'

const LINES_BEFORE_NOTE = 3

export class ProducerNotes {
  readonly #context: CommandContext
  #explainsRetries: boolean
  #explainsPartition: boolean
  readonly #keyless: ProduceResult[] = []

  constructor(context: CommandContext, settings: ReadonlyMap<string, string>) {
    const { isInteractive, environment } = context
    this.#context = context
    this.#explainsRetries = isInteractive && !settings.has('retries')
    // Kafka 4's producer also stays in one partition, so its tutorials expect that.
    this.#explainsPartition = isInteractive && environment[LAYOUT_VARIABLE] === '3'
  }

  retrying(error: unknown): void {
    if (!this.#explainsRetries || !hasCode(error, errors.NOT_ENOUGH_REPLICAS)) return
    this.#explainsRetries = false
    const text =
      'The partition has fewer in-sync replicas than min.insync.replicas. This producer retries ' +
      'until delivery.timeout.ms, so the line is stored if a replica returns. To give up after ' +
      "three retries, as Apache Kafka's tool does, add:"
    this.#context.error(`${notice(text)}  --message-send-max-retries 3\n`)
  }

  async sentWithoutKeys(
    client: Client,
    topic: string,
    results: readonly ProduceResult[],
  ): Promise<void> {
    if (!this.#explainsPartition) return
    for (const result of results) this.#keyless.push(result)
    const lines = this.#keyless.reduce((sum, { count }) => sum + count, 0)
    if (lines < LINES_BEFORE_NOTE) return
    this.#explainsPartition = false
    const { partition } = this.#keyless[0]!
    if (this.#keyless.some((result) => result.partition !== partition)) return
    const metadata = await client.topic(topic).catch(() => undefined)
    if (metadata === undefined || metadata.partitions.length < 2) return
    const text =
      `All ${lines} lines went to partition ${partition}. Since Kafka 3.3, records without a key ` +
      'stay in one partition for batch.size bytes. To spread them, add:'
    this.#context.error(
      `${notice(text)}  --command-property partitioner.class=RoundRobinPartitioner\n`,
    )
  }
}
