// Measures worst-case schemas of 1 MB or with 500 references. Each is parsed, normalized, formatted
// and compared with a changed copy. Every step must succeed or throw InvalidSchema. A step that
// takes more than a second of CPU time prints `slow`.
//
//   tsx test/e2e/schema-registry/verdicts/sizes.ts
import {
  incompatibilities,
  InvalidSchema,
  parseSchema,
  type SchemaType,
} from '../../../../src/addons/registry/formats/format.ts'

const many = (count: number, item: (i: number) => string, between = ',') =>
  Array.from({ length: count }, (_, i) => item(i)).join(between)
const record = (name: string, fields: string) =>
  `{"type":"record","name":"${name}","fields":[${fields}]}`
const field = (name: string, type: string) => `{"name":"${name}","type":${type}}`
const number = (i: number) => (i < 18_000 ? i + 1 : i + 2001)
const chain = (name: (i: number) => string, text: (i: number) => string) =>
  Array.from({ length: 500 }, (_, i) => ({ name: name(i), text: text(i) }))

/** `T` is a placeholder for a type that differs between the schema and its copy. */
const CASES: [SchemaType, string, string, { name: string; text: string }[]?][] = [
  [
    'AVRO',
    'fields',
    record(
      'R',
      many(35_000, (i) => field(`f${i}`, '"T"')),
    ),
  ],
  ['AVRO', 'a union', `[${many(14_000, (i) => record(`R${i}`, field('f', '"T"')))}]`],
  [
    'AVRO',
    'one name in many namespaces',
    `[${many(13_000, (i) => record(`n${i}.R`, field('f', '"T"')))}]`,
  ],
  [
    'AVRO',
    'a long namespace',
    `{"type":"record","name":"${'n'.repeat(900)}.R","fields":[${many(15_000, (i) => field(`f${i}`, `{"type":"fixed","size":1,"name":"F${i}"}`))}]}`,
  ],
  [
    'AVRO',
    'references',
    record('R', field('f', '"R499"')),
    chain(
      (i) => `R${i}`,
      (i) => record(`R${i}`, field('f', i === 0 ? '"T"' : `"R${i - 1}"`)),
    ),
  ],
  ['JSON', 'properties', `{"properties":{${many(38_000, (i) => `"p${i}":{"type":"T"}`)}}}`],
  ['JSON', 'alternatives', `{"oneOf":[${many(30_000, (i) => `{"type":"T","title":"${i}"}`)}]}`],
  [
    'JSON',
    'patterns',
    `{"properties":{${many(30_000, (i) => `"T${'a'.repeat(14)}${i}":{}`)}},"patternProperties":{${many(5000, (i) => `"^(\\\\w+)+x${i}$":{}`)}}}`,
  ],
  [
    'JSON',
    'long numbers',
    `{"allOf":[${many(1000, (i) => `{"type":"T","multipleOf":${i + 1}${'7'.repeat(900)}e-900}`)}]}`,
  ],
  [
    'JSON',
    '$ids',
    `{"$id":"https://example.invalid/${'a'.repeat(450)}/","allOf":[${many(30_000, (i) => `{"$id":"${i}","$ref":"0"}`)}]}`,
  ],
  [
    'JSON',
    'references',
    '{"$ref":"499"}',
    chain(String, (i) =>
      i === 0 ? '{"type":"T"}' : `{"anyOf":[{"$ref":"${i - 1}"},{"not":{"$ref":"${i - 1}"}}]}`,
    ),
  ],
  [
    'PROTOBUF',
    'fields',
    `message M {${many(35_000, (i) => `optional T f${i} = ${number(i)};`, '\n')}}`,
  ],
  ['PROTOBUF', 'maps', `message M {${many(35_000, (i) => `map<T,M> f${i}=${number(i)};`, '\n')}}`],
  [
    'PROTOBUF',
    'as many maps as a descriptor takes',
    `message M {${many(11_900, (i) => `map<T,M> f${i}=${number(i)};`, '\n')}}`,
  ],
  ['PROTOBUF', 'symbols', `enum E {${many(75_000, (i) => `V${i}=${i};`, '')}}`],
  ['PROTOBUF', 'reserved numbers', `message M {reserved ${many(140_000, (i) => `${2 * i + 1}`)};}`],
  [
    'PROTOBUF',
    'a large option on each field',
    `import "google/protobuf/descriptor.proto";
    message O {${many(18_000, (i) => `optional T o${i}=${number(i)};`, '')}}
    extend google.protobuf.FieldOptions { optional O o = 5000; }
    message M {${many(14_000, (i) => `optional T f${i}=${number(i)}[(o)={}];`, '')}}`,
  ],
  ['PROTOBUF', 'messages', many(28_000, (i) => `message M${i}{optional T f=1;}`, '\n')],
  [
    'PROTOBUF',
    'options',
    `message M {${many(22_000, (i) => `optional T f${i}=${number(i)}[deprecated=true];`, '\n')}}`,
  ],
  [
    'PROTOBUF',
    'nesting',
    `${'message M {'.repeat(31)}${many(40_000, (i) => `optional N f${i}=${number(i)};`, '')}${'}'.repeat(31)} message N {}`,
  ],
  [
    'PROTOBUF',
    'references',
    'import "499"; message M { optional M499 f = 1; }',
    chain(String, (i) => `message M${i} { optional ${i === 0 ? 'T' : `M${i - 1}`} f = 1; }`),
  ],
]
const TYPES = { AVRO: ['int', 'string'], JSON: ['number', 'string'], PROTOBUF: ['int32', 'string'] }

for (const [type, name, text, references = []] of CASES) {
  const parse = (replacement: string) => {
    const typed = (each: string) => each.replaceAll(/\bT(?![A-Z])/g, replacement)
    const source = {
      type,
      text: typed(text),
      references: references.map((each) => ({ ...each, text: typed(each.text) })),
    }
    return () => parseSchema(source, { isNew: true })
  }
  let worstMs = 0
  const timed = <Result>(work: () => Result): Result => {
    const before = process.cpuUsage()
    try {
      return work()
    } finally {
      const { user, system } = process.cpuUsage(before)
      worstMs = Math.max(worstMs, Math.round((user + system) / 1000))
    }
  }
  let outcome: string
  try {
    const [reader, writer] = TYPES[type].map((each) => timed(parse(each)))
    outcome = timed(() => incompatibilities(reader!, writer!))[0]?.code ?? 'compatible'
    timed(() => reader!.normalized())
    timed(() => reader!.formatted(type === 'AVRO' ? 'resolved' : 'serialized'))
  } catch (error) {
    if (!(error instanceof InvalidSchema)) throw error
    outcome = error.message
  }
  console.log(
    `${worstMs > 1000 ? 'slow ' : ''}${type}, ${name}: longest step ${worstMs} ms; ${outcome}`,
  )
}
