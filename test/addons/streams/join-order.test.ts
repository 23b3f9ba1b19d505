// Tests that the advice for a rejected join continues the state of an application.
import { expect, test } from 'vitest'
import { JoinWindows } from '../../../src/addons/streams/index.ts'
import { sampledTest } from '../../support/full-test.ts'
import { text } from './stage.ts'
import { HOUR_MS, virtualStage } from './virtual-stage.ts'

const WINDOWS = JoinWindows.ofTimeDifferenceAndGrace(HOUR_MS, 0)

/** Lets a job run as it did up to 0.11.0. The check finds joins among the meetings. */
const skipCheck = (builder) => builder.build().meetings.splice(0)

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

sampledTest(3).each([
  ['join', 'left', 'left.repartition({ keepNames: true }).join(right, ...)'],
  ['leftJoin', 'right', 'left.join(right.repartition({ keepNames: true }), ...)'],
  ['outerJoin', 'left', 'left.repartition({ keepNames: true }).join(right, ...)'],
])('a %s keeps its state if its %s side follows the advice', async (kind, side, advice) => {
  const { send, run, close, values, messages } = await virtualStage({ events: 2, out: 1 })
  const runWith = (step) => run(billing(kind, side, step))
  for (const key of ['o1', 'o2']) await send('events', ['order'], { key })
  await send('events', ['o1'], { key: 'p1' })
  await run((builder) => {
    billing(kind, side, (orders) => orders)(builder)
    skipCheck(builder)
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

test('a foreign-key join keeps its state if its later join moves to a second application', async () => {
  const { send, run, close, values, messages } = await virtualStage({
    payments: 2,
    orders: 2,
    prices: 2,
    priced: 2,
    out: 1,
  })
  const job = (finish) => (builder) => {
    const payments = builder.stream('payments', text)
    const priced = builder
      .table('orders', text)
      .join(builder.table('prices', text), String, (_, price) => price, { value: text.value })
    finish(priced.toStream(), payments, builder)
  }
  const join = (priced, payments) => priced.join(payments, String, WINDOWS).to('out', text)
  await send('prices', ['5'], { key: 'tea' })
  await run(job((priced, payments, builder) => (join(priced, payments), skipCheck(builder))))
  await close()
  await send('orders', ['tea'], { key: 'o1' })
  await send('payments', ['paid'], { key: 'o1' })

  await run(job(join))
  expect(messages).toEqual([expect.stringMatching(/read payments before.*second application/)])
  expect(messages.pop()).not.toContain('repartition(')
  await run(job((priced) => priced.to('priced')))
  await run((b) => join(b.stream('priced', text), b.stream('payments', text)), {
    applicationId: 'second',
  })
  expect([await values('out'), messages]).toEqual([['5'], []])
})
