// Prints the records of `samsa consume` as text or JSON, and counts them for --max.
import { separatorIn } from '../../addons/record-files/form.ts'
import type { ConsumedRecord } from '../../client/index.ts'
import { formatRecordJson } from '../../client/record-json.ts'
import type { CommandContext } from '../shared/context.ts'
import type { RecordReader, ShownRecord } from '../shared/record-schemas.ts'
import { printUntrusted } from '../shared/untrusted-output.ts'
import type { Template } from './template.ts'

export interface PrinterOptions {
  readonly reader: RecordReader
  readonly json: boolean
  readonly keySeparator: string | undefined
  readonly template: Template | undefined
  readonly max: number
}

const NEWLINE = Buffer.from('\n')
const EMPTY = Buffer.alloc(0)
const SILENCE_MS = 1000

export class Printer {
  /** The number of records that may still be printed. */
  left: number
  readonly #context: CommandContext
  readonly #options: PrinterOptions
  readonly #separator: Buffer | undefined
  #isSilent = true

  constructor(context: CommandContext, options: PrinterOptions) {
    this.left = options.max
    this.#context = context
    this.#options = options
    const { keySeparator } = options
    this.#separator =
      keySeparator === undefined ? undefined : Buffer.from(separatorIn(keySeparator))
  }

  /** Decodes and prints the records, up to --max. If it rejects, none of them has been printed. */
  async print(topic: string, records: readonly ConsumedRecord[]): Promise<void> {
    if (records.length === 0) return
    this.#isSilent = false
    const shown = await this.#options.reader.read(topic, records.slice(0, this.left))
    const bytes = Buffer.concat(shown.map((record) => this.#format(topic, record)))
    printUntrusted(this.#context, bytes)
    this.left -= shown.length
  }

  /** Prints `message` to standard error if no record arrives within a second, at most once. */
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

  #format(topic: string, record: ShownRecord): Uint8Array {
    if (this.#options.json) return Buffer.from(`${formatRecordJson({ topic, ...record })}\n`)
    const bytesOf = (field: 'key' | 'value') => {
      const decoded = record.decoded?.[field]
      return decoded === undefined ? record[field] : Buffer.from(decoded.json)
    }
    const { template } = this.#options
    if (template)
      return template.render({ ...record, topic, key: bytesOf('key'), value: bytesOf('value') })
    const key = this.#separator === undefined ? [] : [bytesOf('key') ?? EMPTY, this.#separator]
    return Buffer.concat([...key, bytesOf('value') ?? EMPTY, NEWLINE])
  }
}
