// The interpreter's closures for reading and writing one version of a struct. They are slow but
// simple, and tests check the compiled code against them.
import type { Reader } from '../wire/reader.ts'
import { MAX_TAGGED_FIELDS } from '../wire/reader.ts'
import type { Writer } from '../wire/writer.ts'
import type { Member, FieldContext, ReadValue, WriteValue } from './kind.ts'
import { ERROR_CODES, isPresent, isTagged, contextOf } from './kind.ts'

type Struct = Record<string, unknown>

export function structReads(members: readonly Member[], context: FieldContext): ReadValue {
  const plain: { name: string; read: ReadValue }[] = []
  const tagged = new Map<number, { name: string; read: ReadValue }>()
  for (const member of members) {
    if (!isPresent(member, context.version)) continue
    const step = { name: member.name, read: member.kind.reads(contextOf(member, context)) }
    if (isTagged(member, context.version)) tagged.set(member.tag!, step)
    else plain.push(step)
  }
  return (reader) => {
    const struct: Struct = {}
    for (const member of members) struct[member.name] = defaultOf(member)
    for (const { name, read } of plain) struct[name] = read(reader)
    if (context.flexible) readTags(reader, struct, tagged, context)
    return struct
  }
}

export function structWrites(members: readonly Member[], context: FieldContext): WriteValue {
  const { version } = context
  const lacking = members.filter((m) => !isPresent(m, version) && !m.ignorable)
  const present = members
    .filter((m) => isPresent(m, version))
    .map((member) => ({ member, write: member.kind.writes(contextOf(member, context)) }))
  const plain = present.filter(({ member }) => !isTagged(member, version))
  const tagged = present
    .filter(({ member }) => isTagged(member, version))
    .toSorted((a, b) => a.member.tag! - b.member.tag!)
  return (writer, value) => {
    if (value === null || typeof value !== 'object') writer.bad(context.path, value)
    const draft = value as Struct
    for (const member of lacking) {
      if (!isDefault(member, draft)) writer.unsupported(`${context.path}.${member.name}`, version)
    }
    for (const { member, write } of plain) {
      const field = draft[member.name]
      const written = field === undefined && member.optional ? defaultOf(member) : field
      write(writer, written)
      if (ERROR_CODES.has(member.name)) writer.errorCodes |= written as number
    }
    if (context.flexible) writeTags(writer, draft, tagged)
  }
}

function defaultOf(member: Member): unknown {
  return member.default === undefined ? member.kind.zero() : member.default
}

function isDefault(member: Member, draft: Struct): boolean {
  const value = draft[member.name]
  return value === undefined || member.kind.is(value, member.default)
}

function readTags(
  reader: Reader,
  struct: Struct,
  tagged: ReadonlyMap<number, { name: string; read: ReadValue }>,
  context: FieldContext,
): void {
  const count = reader.uvarint(context.path)
  if (count > MAX_TAGGED_FIELDS) reader.tooManyTags(count, context.path)
  for (let i = 0; i < count; i++) {
    const tag = reader.uvarint(context.path)
    const size = reader.uvarint(context.path)
    if (size > reader.remaining()) reader.short(reader.position, context.path)
    const until = reader.position + size
    const field = tagged.get(tag)
    if (field === undefined) reader.position = until
    else struct[field.name] = field.read(reader)
    if (reader.position !== until) reader.badTagSize(tag, context.path)
  }
}

function writeTags(
  writer: Writer,
  draft: Struct,
  tagged: readonly { member: Member; write: WriteValue }[],
): void {
  const present = tagged.filter(({ member }) => !isDefault(member, draft))
  writer.uvarint(present.length)
  for (const { member, write } of present) {
    writer.uvarint(member.tag!)
    const mark = writer.openSized()
    write(writer, draft[member.name])
    writer.closeSized(mark)
  }
}
