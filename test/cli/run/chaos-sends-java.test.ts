// Tests the verdicts of 'failed-send' against request sequences that the Java clients send without
// the application's doing.
import { expect } from 'vitest'
import { eventually, startConsumer, startSender } from '../../testing/hazards/clients.ts'
import { play } from './play-sends.ts'
import { sampledTest } from '../../support/full-test.ts'

/** Each application starts with the uncommitted inputs a and b. */
sampledTest(4).each<[string, string, (given) => Promise<unknown>]>([
  [
    'a retry that is split into two batches',
    'safe bills',
    ({ send, commit }) =>
      send('bills', 'a', 'b')
        .catch(() => send('bills', 'a').then(() => send('bills', 'b')))
        .then(() => commit(2)),
  ],
  [
    'a retry of which only one half is stored',
    'undecided bills',
    ({ send, commit }) =>
      send('bills', 'a', 'b')
        .catch(() => send('bills', 'a'))
        .then(() => commit(2)),
  ],
  [
    'an equal batch in flight that is repeated after an epoch bump and the commit',
    'lost bills',
    ({ send, commit }) =>
      send('bills', 'tick').then(
        () => send('bills', 'tick').then(() => commit(2)),
        () => commit(2).then(() => send('bills', 'tick')),
      ),
  ],
  [
    'an auto-commit on close after an exception',
    'lost bills',
    ({ send, commit }) =>
      send('bills', 'a')
        .then(() => send('bills', 'b'), String)
        .then(() => commit(2)),
  ],
  [
    'an auto-commit before a rebalance, while the retry is pending',
    'safe bills',
    ({ send, commit }) =>
      send('bills', 'a', 'b').then(
        () => commit(2),
        () => commit(2).then(() => send('bills', 'a', 'b')),
      ),
  ],
  [
    'an auto-commit on close after a seek',
    'undecided bills',
    ({ send, commit }) =>
      send('bills', 'a', 'b').then(
        () => commit(2),
        () => commit(0),
      ),
  ],
  [
    'an auto-commit on close that takes an earlier one back after a seek',
    'undecided bills',
    ({ send, commit }) =>
      send('bills', 'a', 'b').then(
        () => commit(2),
        () => commit(2).then(() => commit(0)),
      ),
  ],
])('%s gets the verdict "%s"', async (_, expected, react) => {
  const { verdicts } = await play(async (kafka) => {
    const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
    await kafka.produce('orders', 'a', 'b')
    await eventually(() => app.values.length === 2)
    const commit = (offset) => app.consumer.commit([{ topic: 'orders', partition: 0, offset }])
    await react({ send, commit })
  })
  expect(verdicts).toBe(expected)
})
