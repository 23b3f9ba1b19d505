// Generates a random schema, a copy with one change at a random depth, and the name of the change.
// Half of the pairs are swapped, so "field added" also yields "field added, undone".
import { randomBelow, type Random } from '../../../../base/random.ts'
import type { SchemaType } from '../../../../src/addons/registry/formats/format.ts'

export interface Pair {
  readonly change: string
  readonly reader: string
  readonly writer: string
}

/**
 * Each function changes a part of a schema in place. It returns a falsy value if the change does
 * not apply to that part. If it returns a string, that is appended to the name of the change.
 */
type Changes = Record<string, (part) => unknown>

export function randomPair(type: SchemaType, random: Random): Pair {
  const dice = diceOf(random)
  for (;;) {
    const { parts, changes, text } = { AVRO: avro, JSON: json, PROTOBUF: protobuf }[type](dice)
    const writer = text()
    const [name, apply] = dice.pick(Object.entries(changes))
    const detail = apply(dice.pick(parts))
    const reader = text()
    if (!detail || reader === writer) continue
    const change = typeof detail === 'string' ? `${name} ${detail}` : name
    return dice.one(2)
      ? { change, reader, writer }
      : { change: `${change}, undone`, reader: writer, writer: reader }
  }
}

function diceOf(random: Random) {
  let names = 0
  return {
    one: (of: number) => randomBelow(random, of) === 0,
    pick: <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!,
    some: <Item>(make: (index: number) => Item) =>
      Array.from({ length: 1 + randomBelow(random, 3) }, (_, i) => make(i)),
    name: (prefix: string) => `${prefix}${names++}`,
  }
}
type Dice = ReturnType<typeof diceOf>

const set = (part, values) => Boolean(Object.assign(part, values))

function avro({ one, pick, some, name }: Dice) {
  const plain = () => pick(['boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'])
  const parts: object[] = []
  const part = <Part extends object>(made: Part) => (parts.push(made), made)
  const record = (depth) => {
    const own = name('R')
    const fields = some(() =>
      part({ name: name('f'), type: one(8) ? ['null', own] : type(depth + 1), isField: true }),
    )
    return part({ fields, name: own, type: 'record', ...(one(4) && { namespace: name('n') }) })
  }
  const single = (depth) =>
    pick([
      plain,
      plain,
      () => ({ logicalType: 'timestamp-millis', type: 'long' }),
      () =>
        part({
          type: 'enum',
          symbols: some(() => name('S')),
          name: name('E'),
          ...(one(3) && { doc: 'd' }),
        }),
      () => part({ type: 'fixed', size: 4, name: name('F') }),
      ...(depth > 3
        ? []
        : [
            () => record(depth),
            () => ({ items: type(depth + 1), type: 'array' }),
            () => ({ values: type(depth + 1), type: 'map' }),
          ]),
    ])()
  const type = (depth) => (one(4) ? ['null', single(depth)] : single(depth))
  const root = record(0)
  const isFree = (each) => each.isField && typeof each.type === 'string'
  const changes: Changes = {
    'field added': ({ fields }) => fields?.push({ name: name('f'), type: type(3) }),
    'field with default added': ({ fields }) =>
      fields?.unshift({ default: 1.5, name: name('f'), type: 'double' }),
    'fields reordered': ({ fields }) => fields?.reverse(),
    renamed: (each) => each.isField && set(each, { name: name('f') }),
    'renamed with alias': (each) =>
      each.isField && set(each, { aliases: [each.name], name: name('f') }),
    'type renamed': (each) => !each.fields && !each.isField && set(each, { name: name('N') }),
    'type renamed with alias': (each) =>
      !each.fields && !each.isField && set(each, { aliases: [each.name], name: name('N') }),
    'namespace changed': (each) => !each.isField && set(each, { namespace: name('n') }),
    'type changed': (each) => each.isField && set(each, { type: type(2) }),
    'primitive changed': (each) => isFree(each) && set(each, { type: plain() }),
    'made a union': (each) =>
      isFree(each) && set(each, { type: [...new Set([plain(), 'null', plain()])] }),
    'branch added': (each) => Array.isArray(each.type) && each.type.push(record(3)),
    'symbol added': ({ symbols }) => symbols?.push(name('S')),
    'symbol replaced, with default': (each) =>
      each.symbols && set(each, { symbols: ['X', ...each.symbols.slice(1)], default: 'X' }),
    'size changed': (each) => each.size && set(each, { size: 8 }),
  }
  return {
    parts,
    changes,
    text: () => JSON.stringify(root, (key, value) => (key === 'isField' ? undefined : value)),
  }
}

function json({ one, pick, some, name }: Dice) {
  const parts: object[] = []
  const part = <Part extends object>(made: Part) => (parts.push(made), made)
  const plain = () => ({ type: pick(['string', 'integer', 'number', 'boolean']) })
  const object = (depth) => {
    const properties = Object.fromEntries(some(() => [name('p'), schema(depth + 1)]))
    const required = Object.keys(properties).filter(() => one(3))
    return part({
      type: 'object',
      properties,
      required,
      ...(one(2) && { additionalProperties: false }),
    })
  }
  const schema = (depth) =>
    pick([
      () => part(plain()),
      () => part({ type: 'string', minLength: 2, maxLength: 9 }),
      () => part({ type: 'number', minimum: 2, maximum: 9, multipleOf: 2 }),
      () => part({ type: 'string', enum: some(() => name('v')) }),
      () => part({ oneOf: [{ type: 'null' }, plain()] }),
      ...(depth > 2
        ? []
        : [() => object(depth), () => part({ type: 'array', items: schema(depth + 1) })]),
    ])()
  const root = object(0)
  const model = (each) =>
    each.additionalProperties === false ? 'to a closed object' : 'to an open object'
  const bound = (type, key, value) => (each) =>
    each.type === type && !each.enum && set(each, { [key]: value })
  const changes: Changes = {
    'property added': (each) =>
      each.properties && set(each.properties, { [name('p')]: plain() }) && model(each),
    'required property added': (each) =>
      each.properties &&
      set(each.properties, { x: plain() }) &&
      each.required.push('x') &&
      model(each),
    'property made required': ({ properties, required }) =>
      required?.length === 0 && required.push(Object.keys(properties)[0]),
    'object closed': (each) => each.properties && set(each, { additionalProperties: false }),
    'type changed': (each) => each.type && Object.keys(each).length === 1 && set(each, plain()),
    'null allowed': (each) =>
      each.type && Object.keys(each).length === 1 && set(each, { type: [each.type, 'null'] }),
    'value added': (each) => each.enum?.push(name('v')),
    'alternative added': ({ oneOf }) => oneOf?.push({ type: 'array' }),
    'description added': (each) => set(each, { description: 'd' }),
    'maxLength set': bound('string', 'maxLength', pick([5, 20])),
    'minLength set': bound('string', 'minLength', pick([1, 3])),
    'pattern set': bound('string', 'pattern', '^a'),
    'maximum set': bound('number', 'maximum', pick([5, 20])),
    'minimum set': bound('number', 'minimum', pick([1, 3])),
    'multipleOf set': bound('number', 'multipleOf', pick([3, 4])),
    'maxItems set': bound('array', 'maxItems', 5),
    'uniqueItems set': bound('array', 'uniqueItems', true),
    'maxProperties set': bound('object', 'maxProperties', 5),
  }
  return { parts, changes, text: () => JSON.stringify(root) }
}

const ENCODINGS = [
  'int32 int64 uint32 uint64 bool',
  'sint32 sint64',
  'string bytes',
  'fixed32 sfixed32',
  'double',
  'float',
]

function protobuf({ one, pick, some, name }: Dice) {
  const parts: object[] = []
  const part = <Part extends object>(made: Part) => (parts.push(made), made)
  const scalar = () => pick(ENCODINGS.join(' ').split(' '))
  const field = (number, label = pick(['', '', 'repeated'])) => ({
    name: name('f'),
    type: scalar(),
    number,
    label,
  })
  const message = (depth) => {
    const nested = depth < 2 && one(2) ? [message(depth + 1)] : []
    const fields = some((i) => part(field(i + 1)))
    for (const each of nested) fields.push({ ...field(9), type: each.name })
    const oneof = one(2) ? [field(10, ''), field(11, '')] : []
    return part({
      name: name('M'),
      fields,
      nested,
      oneof,
      reserved: '',
      symbols: one(2) ? some(() => name('S')) : [],
    })
  }
  const file = part({ package: 'p', nested: some(() => message(0)) })
  const changes: Changes = {
    'field added': ({ fields }) => fields?.push(field(20)),
    'field removed and reserved': (each) => {
      const gone = each.fields?.shift()
      return gone && set(each, { reserved: `reserved ${gone.number}; reserved "${gone.name}";` })
    },
    'field renamed': (each) => each.number && set(each, { name: name('f') }),
    'number changed': (each) => each.number && set(each, { number: 21 }),
    'type changed': (each) => {
      const [before, type] = [each.type, scalar()]
      const isAlike = ENCODINGS.some((types) =>
        [before, type].every((of) => types.split(' ').includes(of)),
      )
      return (
        each.number &&
        set(each, { type }) &&
        (isAlike ? 'within its encoding' : 'to another encoding')
      )
    },
    'made repeated': (each) => each.number && set(each, { label: 'repeated' }),
    'message added': ({ nested }) => nested?.push(message(2)),
    'symbol added': ({ symbols }) => symbols?.length > 0 && symbols.push(name('S')),
    'field added to a oneof': ({ oneof }) => oneof?.length > 0 && oneof.push(field(12, '')),
    'field moved into a oneof': ({ fields, oneof }) =>
      oneof?.length > 0 && fields[0].label === '' && oneof.push(fields.shift()),
    'fields reordered': ({ fields }) => fields?.reverse(),
    'package changed': (each) => each.package && set(each, { package: 'q' }),
  }
  const fieldsText = (fields) =>
    fields.map((each) => `${each.label} ${each.type} ${each.name} = ${each.number};`).join('\n')
  const messageText = (each) =>
    [
      `message ${each.name} {`,
      each.reserved,
      fieldsText(each.fields),
      each.oneof.length > 0 ? `oneof choice { ${fieldsText(each.oneof)} }` : '',
      each.symbols.length > 0
        ? `enum E { ${each.symbols.map((symbol, i) => `${symbol} = ${i};`).join(' ')} }`
        : '',
      ...each.nested.map(messageText),
      '}',
    ].join('\n')
  const text = () =>
    `syntax = "proto3";\npackage ${file.package};\n${file.nested.map(messageText).join('\n')}\n`
  return { parts, changes, text }
}
