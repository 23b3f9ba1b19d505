// A typed application written against samsa/streams of 9f0bcf9e. It is compiled under `strict` and
// never run. Do not change it: `npm run check` fails when a change to the types breaks it.
import {
  type AsyncCall,
  type AsyncOptions,
  type ErrorPolicy,
  JoinWindows,
  keyValueStoreBuilder,
  type KStream,
  type KTable,
  type ProcessorContext,
  type ProcessorSupplier,
  type Serde,
  Serdes,
  SessionWindows,
  SlidingWindows,
  type StreamJoined,
  StreamsBuilder,
  Suppressed,
  type TableJoined,
  TimeWindows,
  type Windowed,
} from 'samsa/streams'

interface Order {
  readonly customer: string
  readonly amount: number
  readonly note?: string
}

const text = { key: Serdes.string, value: Serdes.string }
const orderSerde: Serde<Order> = Serdes.json()
const builder = new StreamsBuilder()
const orders = builder.stream('orders', { key: Serdes.string, value: orderSerde })
const lines = builder.stream('lines', text)
const customers = builder.table('customers', text)

export const policies: ErrorPolicy[] = ['fail', 'skip', { deadLetterTopic: 'dead' }]

export const hopping: KTable<Windowed<string>, number> = orders
  .groupByKey()
  .windowedBy(TimeWindows.ofSizeAndGrace(10, 5).advanceBy(5))
  .count()
  .suppress(Suppressed.untilWindowCloses({ maxRecords: 10 }))
export const sliding: KTable<Windowed<string>, number[]> = orders
  .groupByKey()
  .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(10, 0))
  .aggregate(
    () => [],
    (_key, order, all) => [...all, order.amount],
    { value: Serdes.json<number[]>() },
  )
export const sessions: KTable<Windowed<string>, string> = lines
  .groupByKey()
  .windowedBy(SessionWindows.ofInactivityGapAndGrace(10, 0))
  .reduce((one, other) => one + other)

const streamJoined: StreamJoined<string, Order, string> = { name: 'paid' }
export const paid: KStream<string, string> = orders.leftJoin(
  lines,
  (order, line) => line ?? order.customer,
  JoinWindows.ofTimeDifferenceWithNoGrace(10),
  streamJoined,
)
const tableJoined: TableJoined<string> = { value: Serdes.string, as: 'named' }
export const named: KTable<string, string> = orders.toTable().join(
  customers,
  (order) => order.customer,
  (order, name) => `${name} ${order.amount}`,
  tableJoined,
)

// The serde's type may be wider than the function's result.
const toOrder = (line: string) => ({ customer: line, amount: 1 })
lines.mapValues((line) => toOrder(line), orderSerde).foreach((_key, order) => order.amount)
lines
  .mapValuesAsync((line) => Promise.resolve(toOrder(line)), { value: orderSerde })
  .foreach((_key, order) => order.amount)
lines
  .map((key, line) => [key, toOrder(line)], { key: Serdes.string, value: orderSerde })
  .foreach((_key, order) => order.amount)
export const wider: KStream<string, string | number> = lines.mapValuesAsync(
  (line) => Promise.resolve(line),
  { value: Serdes.json<string | number>() },
)

// Explicit type arguments, and untyped JSON with a cast or another serde downstream.
const options: AsyncOptions = { concurrency: 4, timeoutMs: 100 }
const lookUp = (line: string, _key: string, { signal }: AsyncCall) =>
  Promise.resolve(signal.aborted ? 0 : line.length)
export const lengths: KStream<string, number> = lines.mapValuesAsync<number>(lookUp, options)
export const untyped: KStream<string, unknown> = lines.mapValuesAsync(lookUp, {
  value: Serdes.json(),
})
lines
  .mapValuesAsync((line) => Promise.resolve(toOrder(line)), { value: Serdes.json() })
  .mapValues((order) => (order as Order).amount, Serdes.long)
  .foreachAsync((_key, amount) => Promise.resolve(amount + 1), options)
lines.mapValues((line) => toOrder(line), Serdes.json()).to('out', { value: Serdes.json() })
lines.mapValues<Order>((line) => toOrder(line), Serdes.json()).to('out', { value: orderSerde })

// A processor without annotations may forward any type.
const seen = keyValueStoreBuilder('seen', { key: Serdes.string, value: Serdes.long })
lines
  .process((context) => (record) => context.forward({ ...record, key: 1, value: 2 }), {
    stores: [seen],
  })
  .to('numbers', { key: Serdes.long, value: Serdes.long })
export const bySerdes: KStream<string, number> = lines.process(
  (context) => (record) => context.forward({ ...record, value: record.value.length }),
  { key: Serdes.string, value: Serdes.long },
)
export const byContext: KStream<string, number> = lines.process(
  (context: ProcessorContext<string, number>) => (record) =>
    context.forward({ ...record, value: 1 }),
)
const supplier: ProcessorSupplier<string, string, number, Order> = (context) => (record) =>
  context.forward({ ...record, key: 1, value: toOrder(record.value) })
export const bySupplier: KStream<number, Order> = lines.process(supplier)
export const byArguments: KStream<number, Order> = lines.process<number, Order>(supplier)
