// The application whose state is in the directory `decimals`. Do not change it.
import type * as Streams from 'samsa/streams'

/** Appends each value of `amounts` to a list of ExactDecimal, and writes the list as text. */
export function topologyOf({ ExactDecimal, Serdes, StreamsBuilder }: typeof Streams) {
  const builder = new StreamsBuilder()
  builder
    .stream('amounts', { key: Serdes.string, value: Serdes.string })
    .groupByKey()
    .aggregate(
      (): Streams.ExactDecimal[] => [],
      (_key, amount, all) => [...all, new ExactDecimal(amount)],
      { as: 'amounts', value: Serdes.json<Streams.ExactDecimal[]>() },
    )
    .toStream()
    .mapValues((all) => all.map(({ text }) => text).join(' '), Serdes.string)
    .to('out')
  return builder.build()
}
