// The length-prefixed field types: string, bytes and records. Decoded bytes are views of the frame.
// Records can be written from parts, which the writer references instead of copying.
import type { RecordParts } from '../wire/part.ts'
import { type Kind, notFixed } from './kind.ts'
import { readLength, readLengthText, writeNull, writeNullText, writerCall } from './kind.ts'

export const stringKind: Kind = {
  type: 'string',
  fixedBytes: undefined,
  members: () => undefined,
  minBytes: (context) => (context.compact ? 1 : 2),
  zero: () => '',
  readText(out, to, context) {
    const path = JSON.stringify(context.path)
    const length = out.local('n')
    readLengthText(out, length, 2, context)
    out.line(`let ${to} = null`)
    out.line(`if (${length} >= 0) {`)
    if (context.compact) out.line(`if (${length} > 32767) r.badLength(${length}, ${path})`)
    out.line(`if (${length} > end - p) r.short(p, ${path})`)
    out.line(`${to} = r.text(p, ${length}); p += ${length}`)
    out.line(context.nullable ? '}' : `} else r.badNull(${path})`)
  },
  readAtText: notFixed,
  writeText(out, from, context) {
    const method = context.compact ? 'compactString' : 'classicString'
    out.line(`if (${from} === null) {`)
    writeNullText(out, 2, context)
    out.line('} else {')
    out.line(writerCall(`${method}(${from}, ${JSON.stringify(context.path)})`))
    out.line('}')
  },
  writeAtText: notFixed,
  valueText: (value) => JSON.stringify(value ?? (value === null ? null : '')),
  isText: (from, value) => `${from} === ${JSON.stringify(value === undefined ? '' : value)}`,
  reads: (context) => (reader) => {
    const length = readLength(reader, 2, context)
    return length < 0 ? null : reader.string(length, context.path)
  },
  writes: (context) => (writer, value) => {
    if (value === null) writeNull(writer, 2, context)
    else if (context.compact) writer.compactString(value as string, context.path)
    else writer.classicString(value as string, context.path)
  },
  is: (actual, value) => actual === (value === undefined ? '' : value),
}

export const bytesKind: Kind = blob('bytes')
export const recordsKind: Kind = blob('records')

function blob(type: 'bytes' | 'records'): Kind {
  return {
    type,
    fixedBytes: undefined,
    members: () => undefined,
    minBytes: (context) => (context.compact ? 1 : 4),
    zero: () => Buffer.alloc(0),
    readText(out, to, context) {
      const path = JSON.stringify(context.path)
      const length = out.local('n')
      readLengthText(out, length, 4, context)
      out.line(`let ${to} = null`)
      out.line(`if (${length} >= 0) {`)
      out.line(`if (${length} > end - p) r.short(p, ${path})`)
      out.line(`${to} = b.subarray(p, p + ${length}); p += ${length}`)
      out.line(context.nullable ? '}' : `} else r.badNull(${path})`)
    },
    readAtText: notFixed,
    writeText(out, from, context) {
      const method = context.compact ? 'compactBytes' : 'classicBytes'
      out.line(`if (${from} === null) {`)
      writeNullText(out, 4, context)
      out.line('} else {')
      out.line(writerCall(`${method}(${from}, ${JSON.stringify(context.path)})`))
      out.line('}')
    },
    writeAtText: notFixed,
    valueText: (value) => (value === null ? 'null' : 'Buffer.alloc(0)'),
    isText: (from, value) =>
      value === null ? `${from} === null` : `${from} !== null && ${from}.byteLength === 0`,
    reads: (context) => (reader) => {
      const length = readLength(reader, 4, context)
      return length < 0 ? null : reader.bytes(length, context.path)
    },
    writes: (context) => (writer, value) => {
      if (value === null) writeNull(writer, 4, context)
      else if (context.compact) writer.compactBytes(value as Uint8Array | RecordParts, context.path)
      else writer.classicBytes(value as Uint8Array | RecordParts, context.path)
    },
    is: (actual, value) =>
      value === null
        ? actual === null
        : actual !== null && (actual as Uint8Array | RecordParts).byteLength === 0,
  }
}
