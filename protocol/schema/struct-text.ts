// Generates the source that reads and writes one version of a struct. Adjacent fixed-size fields
// share one bounds check. A struct is always built as one object literal with all keys in schema
// order, so that all versions share one V8 hidden class.
import type { Member, FieldContext } from './kind.ts'
import {
  ERROR_CODES,
  isPresent,
  isTagged,
  contextOf,
  readUvarintText,
  roomText,
  writerCall,
} from './kind.ts'
import type { Source } from './source.ts'

/** Emits code that declares `to` and reads the struct's body into it. */
export function structReadText(
  out: Source,
  to: string,
  members: readonly Member[],
  context: FieldContext,
): void {
  const names = new Map<Member, string>()
  for (const run of runsOf(plainMembers(members, context))) readRun(out, run, names, context)
  if (context.flexible) readTags(out, taggedMembers(members, context), names, context)
  const fields = members.map(
    (member) => `${member.name}: ${names.get(member) ?? member.kind.valueText(member.default)}`,
  )
  out.line(`const ${to} = { ${fields.join(', ')} }`)
}

/** Emits code that writes the struct `from`, which may omit optional fields. */
export function structWriteText(
  out: Source,
  from: string,
  members: readonly Member[],
  context: FieldContext,
): void {
  const path = JSON.stringify(context.path)
  out.line(`if (${from} === null || typeof ${from} !== 'object') w.bad(${path}, ${from})`)
  const lacking = members.filter((m) => !isPresent(m, context.version) && !m.ignorable)
  for (const member of lacking) rejectNonDefault(out, from, member, context)
  for (const run of runsOf(plainMembers(members, context))) writeRun(out, from, run, context)
  if (context.flexible) writeTags(out, from, taggedMembers(members, context), context)
}

function plainMembers(members: readonly Member[], { version }: FieldContext): readonly Member[] {
  return members.filter((m) => isPresent(m, version) && !isTagged(m, version))
}

function taggedMembers(members: readonly Member[], { version }: FieldContext): readonly Member[] {
  return members
    .filter((m) => isPresent(m, version) && isTagged(m, version))
    .toSorted((a, b) => a.tag! - b.tag!)
}

/** Groups adjacent fixed-size fields into runs. Each variable-size field forms its own run. */
function runsOf(members: readonly Member[]): readonly (readonly Member[])[] {
  const runs: Member[][] = []
  let open = false
  for (const member of members) {
    const fixed = member.kind.fixedBytes !== undefined
    if (fixed && open) runs.at(-1)!.push(member)
    else runs.push([member])
    open = fixed
  }
  return runs
}

function bytesOf(run: readonly Member[]): number {
  return run.reduce((sum, member) => sum + (member.kind.fixedBytes ?? 0), 0)
}

function readRun(
  out: Source,
  run: readonly Member[],
  names: Map<Member, string>,
  context: FieldContext,
): void {
  const first = run[0]!
  if (first.kind.fixedBytes === undefined) {
    names.set(first, out.local('v'))
    first.kind.readText(out, names.get(first)!, contextOf(first, context))
    return
  }
  const bytes = bytesOf(run)
  out.line(`if (p + ${bytes} > end) r.short(p, ${JSON.stringify(`${context.path}.${first.name}`)})`)
  let offset = 0
  for (const member of run) {
    names.set(member, out.local('v'))
    member.kind.readAtText(out, names.get(member)!, offset)
    offset += member.kind.fixedBytes ?? 0
  }
  out.line(`p += ${bytes}`)
}

function readTags(
  out: Source,
  tagged: readonly Member[],
  names: Map<Member, string>,
  context: FieldContext,
): void {
  const path = JSON.stringify(context.path)
  if (tagged.length === 0) {
    out.line(`if (p < end && b[p] === 0) p++`)
    out.line(`else { r.position = p; r.skipTags(${path}); p = r.position }`)
    return
  }
  for (const member of tagged) {
    names.set(member, out.local('v'))
    out.line(`let ${names.get(member)!} = ${member.kind.valueText(member.default)}`)
  }
  const [count, tag, size, until] = ['n', 't', 's', 'e'].map((prefix) => out.local(prefix))
  readUvarintText(out, count!, context.path)
  out.line(`if (${count} > 10000) r.tooManyTags(${count}, ${path})`)
  out.line(`for (; ${count} > 0; ${count}--) {`)
  readUvarintText(out, tag!, context.path)
  readUvarintText(out, size!, context.path)
  out.line(`if (${size} > end - p) r.short(p, ${path})`)
  out.line(`const ${until} = p + ${size}`)
  out.line(`switch (${tag}) {`)
  for (const member of tagged) {
    const value = out.local('v')
    out.line(`case ${member.tag}: {`)
    member.kind.readText(out, value, contextOf(member, context))
    out.line(`${names.get(member)!} = ${value}`)
    out.line('break }')
  }
  out.line(`default: p = ${until} }`)
  out.line(`if (p !== ${until}) r.badTagSize(${tag}, ${path})`)
  out.line('}')
}

/**
 * Emits a local variable with the draft's value of `member`, or its default if it is omitted.
 * Returns the variable's name.
 */
function valueOf(out: Source, from: string, member: Member): string {
  const value = out.local('v')
  if (member.optional) {
    out.line(`let ${value} = ${from}.${member.name}`)
    out.line(`if (${value} === undefined) ${value} = ${member.kind.valueText(member.default)}`)
  } else {
    out.line(`const ${value} = ${from}.${member.name}`)
  }
  return value
}

function writeRun(out: Source, from: string, run: readonly Member[], context: FieldContext): void {
  const first = run[0]!
  if (first.kind.fixedBytes === undefined) {
    const value = valueOf(out, from, first)
    first.kind.writeText(out, value, contextOf(first, context))
    return
  }
  const bytes = bytesOf(run)
  out.line(roomText(bytes))
  let offset = 0
  for (const member of run) {
    const value = valueOf(out, from, member)
    member.kind.writeAtText(out, value, offset, `${context.path}.${member.name}`)
    if (ERROR_CODES.has(member.name)) out.line(`w.errorCodes |= ${value}`)
    offset += member.kind.fixedBytes ?? 0
  }
  out.line(`p += ${bytes}`)
}

function rejectNonDefault(out: Source, from: string, member: Member, context: FieldContext): void {
  const value = `${from}.${member.name}`
  const isDefault = member.kind.isText(value, member.default)
  const path = JSON.stringify(`${context.path}.${member.name}`)
  out.line(
    `if (${value} !== undefined && !(${isDefault})) w.unsupported(${path}, ${context.version})`,
  )
}

function writeTags(
  out: Source,
  from: string,
  tagged: readonly Member[],
  context: FieldContext,
): void {
  out.line(roomText(1))
  if (tagged.length === 0) {
    out.line('b[p++] = 0')
    return
  }
  const count = out.local('n')
  out.line(`let ${count} = 0`)
  const present = new Map<Member, string>()
  for (const member of tagged) {
    const flag = out.local('k')
    const value = `${from}.${member.name}`
    const isDefault = member.kind.isText(value, member.default)
    out.line(`const ${flag} = ${value} !== undefined && !(${isDefault})`)
    out.line(`if (${flag}) ${count}++`)
    present.set(member, flag)
  }
  out.line(`b[p++] = ${count}`)
  for (const member of tagged) {
    out.line(`if (${present.get(member)!}) {`)
    writeTagged(out, `${from}.${member.name}`, member, contextOf(member, context))
    out.line('}')
  }
}

function writeTagged(out: Source, from: string, member: Member, context: FieldContext): void {
  const value = out.local('v')
  const bytes = member.kind.fixedBytes
  out.line(`const ${value} = ${from}`)
  if (bytes !== undefined) {
    out.line(roomText(2 + bytes))
    out.line(`b[p++] = ${member.tag}; b[p++] = ${bytes}`)
    member.kind.writeAtText(out, value, 0, context.path)
    out.line(`p += ${bytes}`)
    return
  }
  const mark = out.local('m')
  out.line(roomText(2))
  out.line(`b[p++] = ${member.tag}`)
  out.line(`const ${mark} = p++ - w.start`)
  member.kind.writeText(out, value, context)
  out.line(writerCall(`closeSized(${mark})`))
}
