// Tests that naming the store of a table join changes no result when the record cache is on.
import { expect, test } from 'vitest'
import { text } from './stage.ts'
import { virtualStage } from './virtual-stage.ts'

test.each([undefined, 'pairs'])(
  'a stream joins with the latest row of a table join (store: %s)',
  async (as) => {
    const { send, run, now, values } = await virtualStage({ a: 1, b: 1, in: 1, out: 1 })
    for (const [i, topic] of ['a', 'b', 'in'].entries())
      await send(topic, [topic], { timestamp: now() + i })
    const pair = (one, other) => `${one} ${other}`
    const joining = (builder) => {
      const pairs = builder
        .table('a', text)
        .join(builder.table('b', text), pair, { as, value: text.value })
      builder.stream('in', text).join(pairs, pair).to('out', text)
    }
    await run(joining, { stateStoreCacheMaxBytes: 1_000_000 })
    expect(await values('out')).toEqual(['in a b'])
  },
)
