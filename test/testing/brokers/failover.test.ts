// The fixture's own calls while one of several brokers fails.
import { expect, onTestFinished, test } from 'vitest'
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import { startKafka } from '../../../src/testing/index.ts'

test('calls repeat a request whose response is lost, and write each record once', async () => {
  const kafka = await startKafka({ brokers: 3, topics: ['orders'] })
  onTestFinished(() => kafka.stop())
  const { traffic } = fixtureOf(kafka).cluster.running().instruments
  const arrived = traffic.arrived.bind(traffic)
  const toLose = new Set(['CreateTopics', 'Produce', 'Fetch'])
  traffic.arrived = (request) => {
    const isLost = request.clientId === 'samsa-testing' && toLose.delete(request.apiName)
    return { ...arrived(request), ...(isLost && { loseResponse: true }) }
  }
  await kafka.createTopic('prices', { partitions: 2, config: { 'cleanup.policy': 'compact' } })
  await kafka.produce('orders', 'a')
  expect((await kafka.records('orders')).map(({ value }) => value)).toEqual(['a'])
  expect([...toLose]).toEqual([])
  await expect(kafka.createTopic('orders')).rejects.toThrow('already exists')
  await expect(kafka.records('missing')).rejects.toThrow('topic missing')
})
