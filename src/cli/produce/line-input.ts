// Reads the input of `samsa produce` without --format: one record per line.
import type { Clock } from '../../../base/clock.ts'
import { printableLines } from '../../../base/printable.ts'
import { DumpWatcher } from '../../addons/record-files/dump-detection.ts'
import { describeBinary } from '../../addons/record-files/file-format.ts'
import { separatorIn } from '../../addons/record-files/form.ts'
import { isAvroFile } from '../../addons/record-files/avro-file.ts'
import type { ProducerRecord } from '../../client/index.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { Lines } from '../shared/lines.ts'
import { encodedLine } from '../shared/record-schemas.ts'
import { utf8Input } from '../shared/text-input.ts'
import { optionsAdvice } from './form-options.ts'
import { jsonRecord } from './json-input.ts'
import { type Encoders, writersForJsonLine, writersForText } from './own-subject.ts'
import type { InputRecord } from './sender.ts'

interface LineOptions {
  readonly json: boolean
  readonly 'key-separator': string | undefined
}

/** Yields the records of each chunk of input, for input with one record per line. */
export async function* lineRecords(
  context: CommandContext,
  { json, 'key-separator': written }: LineOptions,
  encoders: Encoders,
): AsyncGenerator<InputRecord[]> {
  const separator = written && separatorIn(written)
  const textRecord = textRecordParser(separator, context.clock)
  let line = 0
  let hasKey = false
  let hasWarned = false
  const warnOfType = (message: string): void => {
    const advice = 'To copy the original bytes, omit --schema-registry from both commands.'
    if (!hasWarned) context.error(`samsa: ${printableLines(message)} ${advice}\n`)
    hasWarned = true
  }
  const parse = (bytes: Uint8Array): InputRecord['record'] => {
    if (json)
      return jsonRecord(bytes, writersForJsonLine(encoders, bytes), context.clock, warnOfType)
    const record = textRecord(bytes)
    hasKey ||= record.key !== null
    const writers = writersForText(encoders, record.value)
    return writers ? encodedLine(record, writers, separator) : record
  }
  const numbered = (bytes: Uint8Array) => ({ line: ++line, record: parse(bytes) })
  const lines = new Lines()
  const watcher = new DumpWatcher((message) => {
    context.error(`samsa: ${message}${optionsAdvice({ format: 'records' })}\n`)
  })
  let isFirst = true
  for await (const chunk of utf8Input(context.input())) {
    if (isFirst) checkIsLines(context, chunk, json)
    isFirst = false
    if (!json && !watcher.isDone) watcher.push(Buffer.from(chunk).toString())
    yield lines.take(chunk).map(numbered)
  }
  yield lines.end().map(numbered)
  if (separator && line > 0 && !hasKey) context.error(missingSeparatorWarning(written))
}

function checkIsLines(context: CommandContext, start: Uint8Array, isJson: boolean): void {
  if (isAvroFile(start)) {
    throw usageFailure('The input is an Avro container file, not lines. Pass --format avro.')
  }
  if (/^[[{]\r?\n\s+["{]/.test(Buffer.from(start.subarray(0, 100)).toString())) {
    const advice = optionsAdvice({ format: isJson ? 'records' : 'values' })
    context.error(
      `samsa: Each line is one record, but the input seems to be indented JSON.${advice}\n`,
    )
  }
  // This is only a warning, because a record's value can be any bytes.
  const binary = describeBinary(start)
  if (binary === undefined) return
  context.error(`samsa: The input is being split into lines, but it seems to be ${binary}\n`)
}

function textRecordParser(
  keySeparator: string | undefined,
  clock: Clock,
): (line: Uint8Array) => ProducerRecord {
  const separator = Buffer.from(keySeparator ?? '')
  return (line) => {
    const timestamp = clock.now()
    const at =
      separator.length === 0
        ? -1
        : Buffer.from(line.buffer, line.byteOffset, line.length).indexOf(separator)
    if (at < 0) return { timestamp, key: null, value: line }
    return { timestamp, key: line.subarray(0, at), value: line.subarray(at + separator.length) }
  }
}

/** A shell turns an unquoted \t into t. */
function missingSeparatorWarning(separator: string): string {
  const isLikeTab = /^[\\`^]?t$|^tab$/i.test(separatorIn(separator))
  const advice = isLikeTab ? ' For a tab, write -k tab.' : ''
  return (
    `samsa: No line contains the key separator '${printableLines(separator)}', so the records ` +
    `have no keys.${advice}\n`
  )
}
