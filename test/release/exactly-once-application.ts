// The application whose committed offsets are in the directory `exactly-once`. Do not change it.
import type * as Streams from 'samsa/streams'

export const OPTIONS = { applicationId: 'counter', processingGuarantee: 'exactly_once_v2' } as const

/** Returns a record of `clicks`. All of them fall into the same window. */
export function clickIn(partition: number) {
  const timestamp = String(Date.UTC(2026, 0, 1))
  return { partition, key: `user${partition}`, value: 'home', timestamp }
}

/** Counts clicks per window. `streams` is the module samsa/streams of any release. */
export function topologyOf(streams: typeof Streams, windowMs = 60_000) {
  const text = { key: streams.Serdes.string, value: streams.Serdes.string }
  const builder = new streams.StreamsBuilder()
  builder
    .stream('clicks', text)
    .groupByKey()
    .windowedBy(streams.TimeWindows.ofSizeWithNoGrace(windowMs))
    .count()
    .toStream()
    .map(({ key }, count) => [key, `${key}=${count}`], text)
    .to('counts')
  return builder.build()
}
