// The MQTT port logs a warning when it cannot read from Kafka, and loses nothing meanwhile.
import { expect, test } from 'vitest'
import { MAX_QUEUED_MESSAGES } from '../../../src/addons/mqtt/limits.ts'
import { passing, until } from '../../support/broker-client.ts'
import { failRequests } from '../../support/failing-requests.ts'
import { start } from './own-port.ts'
import { fullTest } from '../../support/full-test.ts'

const warningsIn = (lines: string[]) => lines.filter((line) => line.startsWith('Cannot read from'))

test('warns once when fetches for subscribers keep failing', async () => {
  const { bench, device, write, pass, said } = await start(['kafka/t <= t'])
  await write('t', ['k before'])
  const reader = await device().connect('reader')
  await reader.subscribe('kafka/t')
  const recover = failRequests('Fetch')
  await pass(1000)
  await write('t', ['k during'])
  await pass(5000)
  expect(warningsIn(said)).toEqual([expect.stringContaining('Fetch failed')])
  recover()
  await until(bench, () => reader.messages.length > 0)
  expect(reader.messages).toEqual(['kafka/t during'])
})

test('warns when a returning subscriber cannot catch up', async () => {
  const { bench, device, write, pass, said } = await start(['kafka/t <= t'])
  await write('t', ['k before'])
  const asleep = await device().connect('asleep', { clean: false })
  await asleep.subscribe('kafka/t')
  asleep.link.destroy(null)
  // The records that exceed the session's queue have to be read from Kafka again.
  const values = Array.from({ length: MAX_QUEUED_MESSAGES + 10 }, (_, i) => `${i}`)
  await write(
    't',
    values.map((value) => `k ${value}`),
  )
  await pass(2000)
  const recover = failRequests('Fetch')
  const back = await device().connect('asleep', { clean: false })
  await pass(5000)
  // One warning is from the reader of new records, and one from the reader that catches up.
  expect(warningsIn(said)).toHaveLength(2)
  recover()
  await until(bench, () => back.messages.length >= values.length)
  expect(back.messages).toEqual(values.map((value) => `kafka/t ${value}`))
})

test.each(['Metadata', 'ListOffsets'])('warns once when %s blocks a subscription', async (api) => {
  const { bench, device, write, pass, said } = await start(['kafka/t <= t'])
  await write('t', ['k before'])
  const reader = await device().connect('reader')
  const recover = failRequests(api)
  const subscribed = reader.subscribe('kafka/t')
  await pass(5000)
  recover()
  await passing(bench, subscribed)
  expect(warningsIn(said)).toEqual([expect.stringContaining(`${api} failed`)])
})

fullTest('a message survives an outage of two hours, and is written once', async () => {
  const { bench, device, values, pass, said } = await start()
  const car = await device().connect('car', { keepalive: 0 })
  car.publish('cars/a/obd', 'before')
  await until(bench, () => car.acknowledged().length === 1)
  await bench.stop()
  car.publish('cars/a/obd', 'during')
  for (let minute = 0; minute < 120; minute++) {
    await pass(200)
    bench.advance(60_000)
  }
  expect(car.acknowledged()).toHaveLength(1)
  expect(said.filter((line) => line.startsWith('Cannot write to Kafka'))).toHaveLength(1)
  await bench.start()
  await until(bench, () => car.acknowledged().length === 2)
  expect(await values('obd')).toEqual(['before', 'during'])
})
