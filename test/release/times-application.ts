// The application whose committed offsets are in the directory `times`. Do not change it.
import type * as Streams from 'samsa/streams'

/** The event times of the only records in the partitions 0 and 1 of `clicks`. */
export const TIMES = [Date.UTC(2020, 0, 1), Date.UTC(2200, 0, 1)]

/** Counts clicks per minute. `streams` is the module samsa/streams of any release. */
export function topologyOf({ Serdes, StreamsBuilder, TimeWindows }: typeof Streams) {
  const text = { key: Serdes.string, value: Serdes.string }
  const builder = new StreamsBuilder()
  builder
    .stream('clicks', text)
    .groupByKey()
    .windowedBy(TimeWindows.ofSizeWithNoGrace(60_000))
    .count()
    .toStream()
    .map(({ key }, count) => [key, String(count)], text)
    .to('counts')
  return builder.build()
}
