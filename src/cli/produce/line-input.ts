// Reads the input of `samsa produce` without --format: one record per line.
import { printableLines } from '../../../base/printable.ts'
import { asBuffer } from '../../../protocol/records/binary.ts'
import { separatorIn } from '../../addons/record-files/form.ts'
import { MAX_UNCHECKED_VALUES } from '../../addons/record-files/values.ts'
import type { ProducerRecord } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { Lines } from '../shared/lines.ts'
import { utf8Input } from '../shared/text-input.ts'
import { type ReadRecord, resolvedBatches } from './deferred-records.ts'
import type { FileInputOptions } from './file-input.ts'
import { jsonRecord } from './json-input.ts'
import { checkFirstBytes, LineCheck } from './line-check.ts'
import { encodedLine } from './line-encoding.ts'
import type { InputRecord } from './sender.ts'
import { sizeAdvice } from './topic-limits.ts'

const COMMA = 0x2c
/** A chunk is split into lines piece by piece, so that few of them survive a garbage collection. */
const PIECE_BYTES = 16 * 1024

interface LineOptions {
  readonly json: boolean
  readonly 'key-separator': string | undefined
  readonly 'schema-registry': string | undefined
}

/** Yields the records of each chunk of input, for input with one record per line. */
export async function* lineRecords(
  context: CommandContext,
  { json, 'key-separator': written, 'schema-registry': registry }: LineOptions,
  reading: Pick<FileInputOptions, 'encoders' | 'copy' | 'lookUpSizeLimit'>,
): AsyncGenerator<Iterable<InputRecord>> {
  const { encoders, lookUpSizeLimit } = reading
  const separator = written && separatorIn(written)
  const textRecord = textRecordParser(separator)
  const form = { separator, hasRegistryOption: registry !== undefined }
  let line = 0
  let hasKey = false
  const parse = (bytes: Uint8Array, nowMs: number): ReadRecord['record'] => {
    if (json && bytes.length > MAX_UNCHECKED_VALUES) return () => longJsonRecord(bytes)
    if (json) return jsonRecord(bytes, reading, context.clock)
    const record = textRecord(bytes, nowMs)
    hasKey ||= record.key !== null
    return encodedLine(record, encoders.topic, form)
  }
  let sizeLimit: number | undefined
  const longJsonRecord = async (bytes: Uint8Array): Promise<InputRecord['record']> => {
    const commas = commasIn(bytes)
    if (commas > MAX_UNCHECKED_VALUES && commas > (sizeLimit ??= await lookUpSizeLimit()))
      return new Error(`The line has over ${commas} values. ${sizeAdvice(bytes)}`)
    const record = jsonRecord(bytes, reading, context.clock)
    return typeof record === 'function' ? record() : record
  }
  const lines = new Lines()
  const check = new LineCheck(json)
  function* recordsIn(chunk: Uint8Array, isLast: boolean): Generator<ReadRecord> {
    const nowMs = context.clock.now()
    for (let at = 0; at === 0 || at < chunk.length; at += PIECE_BYTES) {
      const piece = isLast ? lines.end() : lines.take(chunk.subarray(at, at + PIECE_BYTES))
      const taken = check.take(piece, isLast)
      for (let i = 0; i < taken.length; i++) yield { line: ++line, record: parse(taken[i]!, nowMs) }
    }
  }
  let isFirst = true
  for await (const chunk of utf8Input(context.input())) {
    if (isFirst) checkFirstBytes(chunk)
    isFirst = false
    yield* resolvedBatches(recordsIn(chunk, false))
  }
  yield* resolvedBatches(recordsIn(new Uint8Array(), true))
  if (separator && line > 0 && !hasKey) context.error(missingSeparatorWarning(written))
}

function commasIn(bytes: Uint8Array): number {
  let count = 0
  for (let at = 0; at < bytes.length; at++) if (bytes[at] === COMMA) count++
  return count
}

function textRecordParser(
  keySeparator: string | undefined,
): (line: Uint8Array, timestamp: number) => ProducerRecord {
  const separator = Buffer.from(keySeparator ?? '')
  return (line, timestamp) => {
    const at = separator.length === 0 ? -1 : asBuffer(line).indexOf(separator)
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
