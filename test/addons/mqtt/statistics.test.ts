// Tests the $SYS topics of the built-in MQTT port.
import { expect, test } from 'vitest'
import { until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'

const valuesOf = ({ received }) =>
  Object.fromEntries(
    received.flatMap(({ topic, payload }) =>
      topic ? [[topic.replace('$SYS/broker/', ''), payload]] : [],
    ),
  )

test('a subscriber gets all statistics at once, and the changed ones every ten seconds', async () => {
  const { bench, device, pass } = await start(['# => all'])
  const sleeper = await device().connect('sleeper', { clean: false })
  await sleeper.subscribe('a', '$share/g/b')
  const [one, wide] = [await device().connect('one'), await device().connect('wide')]
  await wide.subscribe('#')
  sleeper.link.destroy(null)
  one.publish('a', 'four', 1, true)
  one.publish('$SYS/broker/version', 'forged', 1, true)
  await until(bench, () => wide.messages.length === 1)
  const reader = await device().connect('reader')
  await reader.subscribe('$SYS/#')
  await pass(100)
  expect(reader.published().every(({ retain }) => retain)).toBe(true)
  expect(valuesOf(reader)).toMatchObject({
    version: 'Samsa',
    'clients/connected': '3',
    'clients/disconnected': '1',
    'clients/total': '4',
    'clients/maximum': '3',
    'subscriptions/count': '3',
    'shared_subscriptions/count': '1',
    'retained messages/count': '1',
    'publish/messages/received': '2',
    'publish/bytes/received': '10',
    'publish/messages/sent': '1',
  })
  bench.advance(10_000)
  // Two messages in ten seconds are 12 per minute, which the moving average weights by 1 -
  // exp(-1/6).
  expect(valuesOf(reader)).toMatchObject({
    uptime: '10 seconds',
    'load/publish/received/1min': '1.84',
  })
  reader.received.length = 0
  bench.advance(10_000)
  expect(valuesOf(reader)).toHaveProperty('uptime', '20 seconds')
  expect(valuesOf(reader)).not.toHaveProperty('clients/connected')
  expect(wide.messages).toEqual(['a four'])
})
