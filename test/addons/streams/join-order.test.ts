// Tests that the advice for a rejected self-join continues the state of an application.
import { expect, test } from 'vitest'
import { JoinWindows } from '../../../src/addons/streams/index.ts'
import { text } from './stage.ts'
import { HOUR_MS, virtualStage } from './virtual-stage.ts'

const WINDOWS = JoinWindows.ofTimeDifferenceAndGrace(HOUR_MS, 0)

/** Nothing has a name, and a count follows the join. */
const billing = (kind, side, step) => (builder) => {
  const events = builder.stream('events', text)
  const orders = step(events.filter((_, event) => event === 'order'))
  const payments = events
    .filter((_, event) => event !== 'order')
    .selectKey((_, order) => order, text.key)
  const [left, right] = side === 'left' ? [orders, payments] : [payments, orders]
  const paid = left[kind](right, () => 'paid', WINDOWS)
  paid
    .groupBy(() => 'all', text)
    .count()
    .toStream()
    .mapValues(String)
    .to('out', text)
}

test.each([
  ['join', 'left', 'left.repartition({ keepNames: true }).join(right, ...)'],
  ['leftJoin', 'right', 'left.join(right.repartition({ keepNames: true }), ...)'],
  ['outerJoin', 'left', 'left.repartition({ keepNames: true }).join(right, ...)'],
])('a %s keeps its state if its %s side follows the advice', async (kind, side, advice) => {
  const { send, run, close, values, messages } = await virtualStage({ events: 2, out: 1 })
  const runWith = (step) => run(billing(kind, side, step))
  for (const key of ['o1', 'o2']) await send('events', ['order'], { key })
  await send('events', ['o1'], { key: 'p1' })
  // Up to 0.11.0, this job was not rejected. The check finds joins among the meetings.
  await run((builder) => {
    billing(kind, side, (orders) => orders)(builder)
    builder.build().meetings.length = 0
  })
  await close()
  await send('events', ['o2'], { key: 'p2' })

  await runWith((orders) => orders)
  expect(messages.splice(0)).toEqual([expect.stringContaining(advice)])
  await runWith((orders) => orders.repartition())
  expect(messages.splice(0)).toEqual([expect.stringContaining('pass { keepNames: true }')])
  await runWith((orders) => orders.repartition({ keepNames: true }))
  expect([await values('out'), messages]).toEqual([['1', '2'], []])
})
