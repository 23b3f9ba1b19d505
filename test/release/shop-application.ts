// The application whose state is in the directory `changelogs`. Do not change it. Its stores have
// generated names, so it finds that state only as long as the numbering of nodes stays the same.
import type * as Streams from 'samsa/streams'

export const INPUTS = ['clicks', 'shipments', 'payments', 'orders', 'customers']

/** `streams` is the module samsa/streams of any release. All results go to the topic `out`. */
export function topologyOf(streams: typeof Streams) {
  const { JoinWindows, Serdes, SessionWindows, StreamsBuilder, Suppressed, TimeWindows } = streams
  const text = { key: Serdes.string, value: Serdes.string }
  const builder = new StreamsBuilder()
  const report = <K, V>(name: string, results: Streams.KStream<K, V>) =>
    results
      .map((key, value) => [name, `${JSON.stringify(key)} ${JSON.stringify(value)}`], text)
      .to('out')
  const slash = (one: string, other: string | null) => `${one}/${other}`

  const orders = builder.table('orders', text)
  const customers = builder.table('customers', text)
  report('foreign-key', orders.join(customers, (order) => order[0], slash).toStream())

  const clicks = builder.stream('clicks', text).groupByKey()
  report('count', clicks.count().toStream())
  const minutes = clicks.windowedBy(TimeWindows.ofSizeWithNoGrace(60_000)).count()
  report('window', minutes.suppress(Suppressed.untilWindowCloses()).toStream())
  const sessions = clicks.windowedBy(SessionWindows.ofInactivityGapWithNoGrace(60_000)).count()
  report('session', sessions.toStream())

  const near = JoinWindows.ofTimeDifferenceWithNoGrace(60_000)
  const shipments = builder.stream('shipments', text)
  report('join', shipments.leftJoin(builder.stream('payments', text), slash, near))
  return builder.build()
}
