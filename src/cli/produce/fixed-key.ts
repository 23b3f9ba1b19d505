// `samsa produce --key` gives every record the same key.
import { usageFailure } from '../../../base/start-failure.ts'
import type { ProducerRecord } from '../../client/index.ts'
import type { Encoders } from './encoders.ts'
import { encodedLine } from './line-encoding.ts'

const KEY_SOURCES = ['key-separator', 'json', 'key-field', 'generate'] as const

type Options = Readonly<
  Record<(typeof KEY_SOURCES)[number], unknown> & Record<'key' | 'format', string | undefined>
>
type Change = (record: ProducerRecord) => ProducerRecord

/** Throws StartFailure if --key is given beside another source of keys. */
export function checkKey(options: Options): void {
  if (options.key === undefined) return
  const other = KEY_SOURCES.find((name) => (options[name] ?? false) !== false)
  if (other !== undefined) {
    throw usageFailure(`Cannot use --key with --${other}, which also sets the keys.`)
  }
  const { format = 'lines' } = options
  if (!['lines', 'values', 'table', 'avro'].includes(format)) {
    throw usageFailure(`Cannot use --key with --format ${format}, whose records have their keys.`)
  }
}

/** Extends `change` to set the key, which is encoded if it has a schema. Rejects with StartFailure. */
export async function withFixedKey(
  change: Change,
  text: string | undefined,
  encoders: Encoders,
): Promise<Change> {
  if (text === undefined) return change
  const plain = { timestamp: 0, key: Buffer.from(text), value: null }
  const line = encodedLine(plain, encoders.topic)
  const encoded = (typeof line === 'function' ? await line() : line) ?? plain
  if ('message' in encoded) throw usageFailure(`Invalid value for --key. ${encoded.message}`)
  return (record) => ({ ...change(record), key: encoded.key })
}
