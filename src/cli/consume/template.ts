// Compiles the template of `samsa consume --format`, which has the placeholders of `kcat -f`.
import { ownValue } from '../../../base/own-value.ts'
import type { ConsumedRecord } from '../../client/index.ts'
import { usageFailure } from '../../../base/start-failure.ts'

/** The record's key and value are those to print, so they may have been decoded. */
export type TemplateRecord = ConsumedRecord & { readonly topic: string }
type Piece = (record: TemplateRecord) => Uint8Array | string | number | null

export interface Template {
  readonly showsKeys: boolean
  readonly render: (record: TemplateRecord) => Uint8Array
}

const PLACEHOLDERS: Readonly<Record<string, Piece>> = {
  s: ({ value }) => value,
  S: ({ value }) => value?.length ?? -1,
  R: ({ value }) => {
    const length = Buffer.alloc(4)
    length.writeInt32BE(value?.length ?? -1)
    return length
  },
  k: ({ key }) => key,
  K: ({ key }) => key?.length ?? -1,
  T: ({ timestamp }) => timestamp,
  h: ({ headers }) =>
    Buffer.concat(
      headers.flatMap(({ key, value }, i) => [
        Buffer.from(`${i > 0 ? ',' : ''}${key}=`),
        value ?? Buffer.from('NULL'),
      ]),
    ),
  t: ({ topic }) => topic,
  p: ({ partition }) => partition,
  o: ({ offset }) => offset,
  '%': () => '%',
}
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '\\': '\\' }

/** Throws StartFailure. */
export function parseTemplate(text: string): Template {
  const tokens = text.split(/(%.?|\\x[\da-fA-F]{1,2}|\\[nrt\\])/s)
  const pieces = tokens.map((token, i): Piece => {
    if (i % 2 === 0) return () => token
    if (token.startsWith('\\x')) return () => Buffer.of(Number.parseInt(token.slice(2), 16))
    if (token.startsWith('\\')) return () => ESCAPES[token[1]!]!
    return ownValue(PLACEHOLDERS, token.slice(1)) ?? reject(`Unknown placeholder '${token}'`)
  })
  if (!text.includes('%')) reject(`There is no placeholder in '${text}'`)
  const bytesOf = (part: ReturnType<Piece>): Uint8Array =>
    ArrayBuffer.isView(part) ? part : Buffer.from(String(part ?? ''))
  return {
    showsKeys: tokens.some((token) => token === '%k' || token === '%K'),
    render: (record) => Buffer.concat(pieces.map((piece) => bytesOf(piece(record)))),
  }
}

function reject(problem: string): never {
  throw usageFailure(
    `${problem} in --format. Use %s (value), %k (key), %h (headers), %t (topic), %p (partition), ` +
      '%o (offset), %T (timestamp), %S and %K (sizes), %R (binary size) or %%, as in ' +
      "'%k: %s\\n'. For JSON, pass --json.",
  )
}
