// Tests the built-in MQTT port when partitions are added to a routed Kafka topic.
import { expect, test } from 'vitest'
import { produce } from '../../../src/client/index.ts'
import { passing, recordsOf, until } from '../../support/broker-client.ts'
import { createTopics, increasePartitions } from '../../../src/client/admin/topics.ts'
import { recordsFrom, start } from './own-port.ts'

const KEPT = { clean: false }
const CARS = Array.from({ length: 30 }, (_, i) => `cars/${i}`)

const startWithOnePartition = () =>
  start(['cars/+ => obd key={1}'], (bench, client) =>
    passing(bench, createTopics(client, [{ name: 'obd', numPartitions: 1, replicationFactor: 1 }])),
  )

test('messages use the new partitions after a minute, and all subscribers get them', async () => {
  const { bench, client, device, pass } = await startWithOnePartition()
  const [live, asleep] = [await device().connect('live'), await device().connect('asleep', KEPT)]
  for (const one of [live, asleep]) await one.subscribe('cars/+')
  asleep.link.destroy(null)
  live.publish('cars/0', 'before')
  await until(bench, () => live.messages.length === 1)
  await passing(bench, increasePartitions(client, ['obd'], 6))
  bench.advance(61_000)
  for (const car of CARS) live.publish(car, 'after')
  await pass(2000)
  const records = await passing(bench, recordsOf(client, 'obd'))
  expect(new Set(records.map(({ partition }) => partition)).size).toBe(6)
  const back = await device().connect('asleep', KEPT)
  await pass(1000)
  const expected = ['cars/0 before', ...CARS.map((car) => `${car} after`)].toSorted()
  expect([live.messages.toSorted(), back.messages.toSorted()]).toEqual([expected, expected])
})

test('subscribers read a partition that was added while the port was stopped', async () => {
  const { bench, client, device, pass, port, restart } = await startWithOnePartition()
  await (await device().connect('asleep', KEPT)).subscribe('cars/#')
  await restart(port, 'stop', async () => {
    await passing(bench, increasePartitions(client, ['obd'], 2))
    await passing(
      bench,
      produce(client, 'obd', [
        { ...recordsFrom(['k new'], { 'mqtt.topic': 'cars/9' })[0]!, partition: 1 },
      ]),
    )
  })
  const back = await device().connect('asleep', KEPT)
  await pass(2000)
  expect(back.messages).toEqual(['cars/9 new'])
})
