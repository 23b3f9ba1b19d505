// Tests the topic in which the port stores sessions.
import { expect, test } from 'vitest'
import { Producer } from '../../../src/client/index.ts'
import { StateTopic } from '../../../src/addons/mqtt/port/state-topic.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { clientOf, passing, recordsOf } from '../../support/broker-client.ts'

test("the first save waits until the local node's metadata has the new topic", async () => {
  const bench = await BrokerHarness.start()
  const client = await clientOf(bench)
  const heardAt = bench.clock.monotonic() + 300
  const metadata = client.metadata.bind(client)
  client.metadata = async (names, ...more) => {
    if (!names?.length || bench.clock.monotonic() >= heardAt) return metadata(names, ...more)
    const response = await metadata(['unknown'])
    return { ...response, topics: [{ ...response.topics[0]!, name: names[0]! }] }
  }
  const warnings: string[] = []
  const state = new StateTopic({
    client,
    producer: new Producer({ client }),
    nodeId: 1,
    snapshot: () => new Map([['key', 'text']]),
    warn: (line) => warnings.push(line),
  })
  await passing(bench, state.save())
  expect(warnings).toEqual([])
  expect(await passing(bench, recordsOf(client, '__mqtt_sessions'))).toHaveLength(1)
})

test('loading causes no error response if the topic does not exist yet', async () => {
  const harness = await BrokerHarness.start()
  const client = await clientOf(harness)
  const metadata = client.metadata.bind(client)
  const failed: unknown[] = []
  client.metadata = async (...request) => {
    const response = await metadata(...request)
    for (const { name, errorCode } of response.topics) if (errorCode !== 0) failed.push(name)
    return response
  }
  const state = new StateTopic({
    client,
    producer: new Producer({ client }),
    nodeId: 1,
    snapshot: () => new Map(),
    warn: (line) => expect.fail(line),
  })
  expect(await passing(harness, state.load())).toEqual(new Map())
  expect(failed).toEqual([])
})
