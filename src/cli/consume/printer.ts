// Prints the records of `samsa consume` as text or JSON, and counts them for --max.
import { Writer } from '../../../protocol/wire/writer.ts'
import { fieldsOfDump } from '../../addons/record-files/dump-fields.ts'
import type { ConsumedRecord } from '../../client/index.ts'
import type { DecodedFields, DumpSource } from '../../client/records/record-json.ts'
import { writeRecordJson } from '../../client/records/record-json.ts'
import type { CommandContext } from '../shared/context.ts'
import type { RecordReader, ShownRecord } from '../shared/record-reader.ts'
import { printUntrusted } from '../shared/untrusted-output.ts'
import type { Filter } from '../shared/record-filter.ts'
import type { Sources } from './sources.ts'
import { type Template, writeRecord } from './template.ts'

export interface PrinterOptions {
  readonly reader: RecordReader
  readonly filter: Filter | undefined
  readonly format: Template | 'json'
  readonly sources: Sources
  readonly max: number
}

const SILENCE_MS = 1000
const OUTPUT_SLAB_BYTES = 1024 * 1024

export class Printer {
  /** The number of records that may still be printed. */
  left: number
  readonly #context: CommandContext
  readonly #options: PrinterOptions
  readonly #output = new Writer(OUTPUT_SLAB_BYTES)
  #isSilent = true
  #hasExplainedBytes = false

  constructor(context: CommandContext, options: PrinterOptions) {
    this.left = options.max
    this.#context = context
    this.#options = options
  }

  /** The number of records that are worth polling for. */
  get maxPollRecords(): number {
    return this.#options.filter === undefined ? this.left : Infinity
  }

  /** Decodes and prints the records, up to --max. If it rejects, none of them has been printed. */
  async print(topic: string, records: readonly ConsumedRecord[]): Promise<void> {
    if (records.length === 0) return
    // Records that a filter hides must not suppress the explanation of the silence.
    if (this.#options.filter === undefined) this.#isSilent = false
    const shown = await this.#options.reader.read(topic, records, this.left)
    if (shown.length > 0) {
      this.#isSilent = false
      const { format, sources } = this.#options
      const found = format === 'json' ? await sources.of(topic, shown) : []
      printUntrusted(this.#context, this.#format(topic, shown, found))
    }
    this.left -= shown.length
    this.#options.filter?.showProgress()
  }

  /** Prints `message` to standard error if no record is printed within a second, at most once. */
  explainSilence(message: string): void {
    const { clock } = this.#context
    clock.at(clock.monotonic() + SILENCE_MS, () => {
      if (this.#isSilent) this.#context.error(`${message}\n`)
      this.#isSilent = false
    })
  }

  cancelExplanation(): void {
    this.#isSilent = false
  }

  #format(topic: string, records: readonly ShownRecord[], sources: readonly DumpSource[]): Buffer {
    const { format } = this.#options
    const out = this.#output
    for (let i = 0; i < records.length; i++) {
      const record = records[i]!
      if (format !== 'json') writeRecord(out, format, record, topic)
      else {
        const { partition, offset, timestamp, key, value, headers, decoded } = record
        writeRecordJson(out, {
          topic,
          partition,
          offset,
          timestamp,
          key,
          value,
          headers,
          decoded: decoded && this.#fieldsOf(topic, record, decoded, sources[i]),
          source: sources[i],
        })
      }
    }
    return out.takeBytes()
  }

  #fieldsOf(
    topic: string,
    record: ShownRecord,
    decoded: DecodedFields,
    source?: DumpSource,
  ): DecodedFields {
    const fields = fieldsOfDump(record, decoded, source)
    if (this.#hasExplainedBytes || (fields.key === decoded.key && fields.value === decoded.value))
      return fields
    this.#hasExplainedBytes = true
    this.#context.error(
      'samsa: Some keys or values are printed as bytes, because JSON could change them.\n' +
        'jq does not edit or mask them, so they keep all their data.\n' +
        `The first is at offset ${record.offset} of partition ${record.partition} of ${topic}.\n` +
        'To read them decoded, pass -k tab instead of --json.\n',
    )
    return fields
  }
}
