// `samsa produce --format` reads standard input with the parsers of seed folders.
import { isError } from '../../../base/built-in-types.ts'
import { printableLines } from '../../../base/printable.ts'
import { before1970, ImportFormatError } from '../../addons/record-files/fields.ts'
import type { RecordForm } from '../../addons/record-files/form.ts'
import { MAX_UNCHECKED_VALUES } from '../../addons/record-files/values.ts'
import type { FileRecord } from '../../addons/seed/file-record.ts'
import { fileReader } from '../../addons/seed/record-file.ts'
import { withoutLine } from '../../addons/seed/record-source.ts'
import type { ProducerRecord } from '../../client/index.ts'
import { StartFailure } from '../../config/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { MAX_LINE_BYTES } from '../shared/lines.ts'
import type { SchemaWriters } from '../shared/record-schemas.ts'
import { optionsAdvice } from './form-options.ts'
import { encodedRecord } from './json-input.ts'
import type { InputRecord } from './sender.ts'

/** One block of an Avro file can hold many more records than a chunk of text. */
const MAX_BATCH_RECORDS = 10_000

/** Yields the records in batches. Throws StartFailure if the rest of the input cannot be read. */
export async function* fileRecords(
  context: CommandContext,
  form: RecordForm,
  writers: SchemaWriters | undefined,
  lookUpSizeLimit: () => Promise<number>,
): AsyncGenerator<InputRecord[]> {
  let sizeLimit: number | undefined
  let bytesSinceRecord = 0
  const read = fileReader({
    name: '',
    form,
    formats:
      form.format === 'avro' ? await import('../../addons/registry/bundled-formats.ts') : undefined,
    schemaTypes: form.format === 'table' ? writers?.value?.columnTypes?.() : undefined,
    maxCharacters: MAX_LINE_BYTES,
    maxRecordBytes: () => sizeLimit ?? Infinity,
    warn: (message, line) => context.error(`samsa: line ${line}: ${printableLines(message)}\n`),
  })
  const convert = (
    entry: FileRecord | ImportFormatError,
    nowMs: number,
  ): ProducerRecord | Error => {
    if (isError(entry)) return new Error(explained(entry))
    const timestamp = entry.timestamp + (entry.isRelative ? nowMs : 0)
    if (timestamp < 0) return new Error(`${before1970('The relative time')}.`)
    return encodedRecord(entry, { timestamp, writers, isText: entry.isText })
  }
  function* batches(chunk: Uint8Array, isLast: boolean): Generator<InputRecord[]> {
    const nowMs = context.clock.now()
    let batch: InputRecord[] = []
    try {
      for (const entry of read(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length), isLast)) {
        bytesSinceRecord = chunk.length
        if (batch.push({ line: entry.line!, record: convert(entry, nowMs) }) < MAX_BATCH_RECORDS)
          continue
        yield batch
        batch = []
      }
    } catch (error) {
      if (!(error instanceof ImportFormatError)) throw error
      yield batch
      const place = error.line === undefined ? 'the input' : `the input from line ${error.line} on`
      throw new StartFailure(`Cannot read ${place}. ${explained(error)}`)
    }
    yield batch
  }
  for await (const chunk of context.input()) {
    bytesSinceRecord += chunk.length
    // Only a large item is worth the requests.
    if (bytesSinceRecord > MAX_UNCHECKED_VALUES) sizeLimit ??= await lookUpSizeLimit()
    yield* batches(chunk, false)
  }
  yield* batches(new Uint8Array(), true)
}

function explained({ message, fix }: ImportFormatError): string {
  return withoutLine(message) + optionsAdvice(fix)
}
