// Turns records into the text that `samsa consume` prints without --json. The template of --format
// has the placeholders of `kcat -f`.
import { ownValue } from '../../../base/own-value.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { Binary } from '../../../protocol/records/binary.ts'
import type { Writer } from '../../../protocol/wire/writer.ts'
import { RecordView } from '../../client/records/record-view.ts'
import type { ShownRecord } from '../shared/record-reader.ts'

/** A string is a binary string, so it suits only ASCII text. */
type Piece = (record: ShownRecord, topic: string) => Binary | null

export interface Template {
  readonly showsKeys: boolean
  readonly pieces: readonly Piece[]
}

const keyOf = (record: ShownRecord): Uint8Array | null =>
  record.decoded?.key === undefined ? record.key : Buffer.from(record.decoded.key.json)
const valueOf = (record: ShownRecord): Uint8Array | null =>
  record.decoded?.value === undefined ? record.value : Buffer.from(record.decoded.value.json)

const PLACEHOLDERS: Readonly<Record<string, Piece>> = {
  s: valueOf,
  S: (record) => `${valueOf(record)?.length ?? -1}`,
  R: (record) => {
    const length = Buffer.alloc(4)
    length.writeInt32BE(valueOf(record)?.length ?? -1)
    return length
  },
  k: keyOf,
  K: (record) => `${keyOf(record)?.length ?? -1}`,
  T: ({ timestamp }) => `${timestamp}`,
  h: ({ headers }) =>
    Buffer.concat(
      headers.flatMap(({ key, value }, i) => [
        Buffer.from(`${i > 0 ? ',' : ''}${key}=`),
        value ?? Buffer.from('NULL'),
      ]),
    ),
  t: (_, topic) => topic,
  p: ({ partition }) => `${partition}`,
  o: ({ offset }) => `${offset}`,
  '%': () => '%',
}
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '\\': '\\' }

/** Throws StartFailure. */
export function parseTemplate(text: string): Template {
  const tokens = text.split(/(%.?|\\x[\da-fA-F]{1,2}|\\[nrt\\])/s)
  const pieces = tokens.flatMap((token, i): Piece | [] => {
    if (i % 2 === 0) return token === '' ? [] : constant(Buffer.from(token))
    if (token.startsWith('\\x')) return constant(Buffer.of(Number.parseInt(token.slice(2), 16)))
    if (token.startsWith('\\')) return constant(Buffer.from(ESCAPES[token[1]!]!))
    return ownValue(PLACEHOLDERS, token.slice(1)) ?? reject(`Unknown placeholder '${token}'`)
  })
  if (!text.includes('%')) reject(`There is no placeholder in '${text}'`)
  return { showsKeys: tokens.some((token) => token === '%k' || token === '%K'), pieces }
}

/** Returns the template that prints each value on a line, after its key if there is a separator. */
export function lineTemplate(keySeparator: string | undefined): Template {
  const line = [valueOf, constant(Buffer.from('\n'))]
  if (keySeparator === undefined) return { showsKeys: false, pieces: line }
  return { showsKeys: true, pieces: [keyOf, constant(Buffer.from(keySeparator)), ...line] }
}

export function writeRecord(
  out: Writer,
  { pieces }: Template,
  record: ShownRecord,
  topic: string,
): void {
  for (const piece of pieces) {
    // Creating a Buffer for a stored value costs more than copying its bytes.
    if (piece === valueOf && record.decoded === undefined && record instanceof RecordView) {
      out.rawRange(record.bytes, record.valueStart, Math.max(0, record.valueLength))
      continue
    }
    const part = piece(record, topic)
    if (part !== null) out.raw(part)
  }
}

function constant(bytes: Uint8Array): Piece {
  return () => bytes
}

function reject(problem: string): never {
  throw usageFailure(
    `${problem} in --format. Use %s (value), %k (key), %h (headers), %t (topic), %p (partition), ` +
      '%o (offset), %T (timestamp), %S and %K (sizes), %R (binary size) or %%, as in ' +
      "'%k: %s\\n'. For JSON, pass --json.",
  )
}
