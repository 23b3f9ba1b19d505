// `samsa consume` looks up the offsets of all topics at once, and may read a topic much later.
import { expect, test } from 'vitest'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { append, createTopic, deleteTopic } from '../../support/requests.ts'
import { run } from '../run-client-command.ts'

test.each([1, 3])('prints all %i records of a topic recreated before its turn', async (count) => {
  const { promise: isFetching, resolve } = Promise.withResolvers<void>()
  let isFirstFetch = true
  const harness = await BrokerHarness.start({
    interceptor: {
      arrived({ apiName }) {
        if (apiName !== 'Fetch' || !isFirstFetch) return null
        isFirstFetch = false
        resolve()
        return { delayMs: 10_000 }
      },
    },
  })
  for (const topic of ['a', 'b']) createTopic(harness.link(), topic)
  append(harness.link(), 'a', ['first'])
  append(harness.link(), 'b', ['old', 'old'])
  const reading = run(harness, 'consume a b --from-beginning')
  await isFetching
  deleteTopic(harness.link(), 'b')
  createTopic(harness.link(), 'b')
  append(harness.link(), 'b', Array(count).fill('new'))
  const { code, out } = await reading
  expect([code, out.match(/first|old|new/g)]).toEqual([0, ['first', ...Array(count).fill('new')]])
})
