// Types that operators infer under `strict`. `npm run check` compiles this file.
import { expectTypeOf, test } from 'vitest'
import {
  type Branches,
  type Headers,
  type Processed,
  type RecordHeader,
  type SerdeOptions,
  keyValueStoreBuilder,
  type KGroupedStream,
  type KGroupedTable,
  type KStream,
  type KTable,
  type Serde,
  Serdes,
  StreamsBuilder,
} from '../../../src/addons/streams/index.ts'

interface Wrapped {
  line: string
}

const text = { key: Serdes.string, value: Serdes.string }
const builder = new StreamsBuilder()
const stream = builder.stream('lines', text)
const table = builder.table('table', text)

test('Serdes.json() takes its type from the function of a stream operator', () => {
  const awaited = stream.mapValuesAsync((line) => Promise.resolve({ line }), {
    value: Serdes.json(),
    concurrency: 32,
  })
  const mapped = stream.mapValues((line) => ({ line }), Serdes.json())
  const paired = stream.map((key, line) => [key, { line }], { value: Serdes.json() })
  const flat = stream.flatMap((key, line) => [[key, { line }]], { value: Serdes.json() })
  const flatValues = stream.flatMapValues((line) => [{ line }], Serdes.json())
  const keyed = stream.selectKey((_key, line) => ({ line }), Serdes.json())
  const grouped = stream.groupBy((_key, line) => ({ line }), { key: Serdes.json() })
  expectTypeOf(awaited).toEqualTypeOf<KStream<string, Wrapped>>()
  expectTypeOf(mapped).toEqualTypeOf<KStream<string, Wrapped>>()
  expectTypeOf(paired).toEqualTypeOf<KStream<string, Wrapped>>()
  expectTypeOf(flat).toEqualTypeOf<KStream<string, Wrapped>>()
  expectTypeOf(flatValues).toEqualTypeOf<KStream<string, Wrapped>>()
  expectTypeOf(keyed).toEqualTypeOf<KStream<Wrapped, string>>()
  expectTypeOf(grouped).toEqualTypeOf<KGroupedStream<Wrapped, string>>()
})

test('Serdes.json() takes its type from the function of a table operator', () => {
  const mapped = table.mapValues((line) => ({ line }), Serdes.json())
  const joined = table.join(table, (line) => ({ line }), Serdes.json())
  const byForeignKey = table.join(
    table,
    (line) => line,
    (line) => ({ line }),
    { value: Serdes.json() },
  )
  const grouped = table.groupBy((key, line) => [key, { line }], { ...text, value: Serdes.json() })
  expectTypeOf(mapped).toEqualTypeOf<KTable<string, Wrapped>>()
  expectTypeOf(joined).toEqualTypeOf<KTable<string, Wrapped>>()
  expectTypeOf(byForeignKey).toEqualTypeOf<KTable<string, Wrapped>>()
  expectTypeOf(grouped).toEqualTypeOf<KGroupedTable<string, Wrapped>>()
})

test('Serdes.json() keeps a type that it is given, and is unknown without one', () => {
  const untyped = Serdes.json()
  const source = builder.stream('json', { key: Serdes.string, value: Serdes.json() })
  expectTypeOf(untyped).toEqualTypeOf<Serde<unknown>>()
  expectTypeOf(source).toEqualTypeOf<KStream<string, unknown>>()
  expectTypeOf(Serdes.json<Wrapped>()).toEqualTypeOf<Serde<Wrapped>>()
  expectTypeOf(Serdes.json(Number)).toEqualTypeOf<Serde<number>>()
})

test('a processor takes its types from its serdes', () => {
  const seen = keyValueStoreBuilder('seen', { key: Serdes.string, value: Serdes.long })
  const fresh = stream.process((context) => (record) => context.forward(record), {
    stores: [seen],
    key: Serdes.string,
    value: Serdes.string,
  })
  expectTypeOf(fresh).toEqualTypeOf<KStream<string, string>>()
})

test('timestamps have the types that the reference allows', () => {
  const dated = builder.stream('dated', {
    ...text,
    timestamp: (_key, line) => (line === '' ? null : new Date(line)),
  })
  const lengths = dated.processValues(
    (context) =>
      ({ key, value }) =>
        context.forward({ key, value: value.length }),
    { value: Serdes.integer },
  )
  expectTypeOf(lengths).toEqualTypeOf<KStream<string, number>>()
})

test('a source can declare its tombstones, and a filter removes them from the type', () => {
  const rows = builder.stream<string, string | null>('rows', text)
  expectTypeOf(rows.filter((_key, value) => value !== null)).toEqualTypeOf<
    KStream<string, string>
  >()
})

test('a table join with a store takes its type from the joiner', () => {
  const joined = table.join(table, (line) => ({ line }), { as: 'joined', value: Serdes.json() })
  expectTypeOf(joined).toEqualTypeOf<KTable<string, Wrapped>>()
})

test('a helper can name the options, branches and headers that operators use', () => {
  const serdes: SerdeOptions<string, string> = text
  const processed: Processed<string, string> = { ...serdes, stores: [] }
  const passed = stream.process<string, string>(
    (context) => (one) => context.forward(one),
    processed,
  )
  const branches = passed.split().branch((_key, value) => value === '', 'empty')
  expectTypeOf(branches).toEqualTypeOf<Branches<string, string, 'empty'>>()
  expectTypeOf<Headers[number]>().toEqualTypeOf<RecordHeader>()
})
