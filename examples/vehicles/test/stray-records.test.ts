// Sends devices, readings, checkups and junk past MQTT and the API, with any key and to any
// partition, and restarts the services.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Message } from 'kafkajs'
import { Serdes } from 'samsa/streams'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { deadLettersTo } from '../../lib/dead-letters.ts'
import { seededRandom } from '../../lib/random.ts'
import * as stray from '../../lib/stray-records.ts'
import { buildValidDevices } from '../src/device.ts'
import { buildIntake } from '../src/intake.ts'
import { encodeReading } from '../src/obd.ts'
import { type Alert, buildRules } from '../src/rules.ts'
import { checkupAt, deviceOf, readingAt } from './samples.ts'

const CARS = ['car-01', 'car-02', 'car-03', 'car-04', 'car-05']
const random = seededRandom(1)

const kafka = useKafka({ seed: 'seed' })

/** The car is either the key, or a field of a value that has any key. */
function messageOf(car: string, value: object): Message {
  if (random.below(2) === 0) return { key: car, value: JSON.stringify(value) }
  return { key: stray.anyKey(random, 'car-01'), value: JSON.stringify({ ...value, car }) }
}

/** Sends the valid records among junk, and returns the number of dead letters to expect. */
async function send(topic: string, group: string, valid: Message[], invalid: Message[]) {
  const client = createClient(kafka.bootstrapServers, { clientId: 'test' })
  const junk = stray.junkValues(random).map((value) => ({ key: random.pick(CARS), value }))
  const messages = stray.shuffled(random, [...valid, ...junk, ...invalid])
  await stray.sendAnywhere(client, random, topic, messages)
  await kafka.waitForNoLag(group, { timeoutMs: 60_000 })
  return junk.length + invalid.length
}

test('admits each valid message of a registered car once', async () => {
  const options = { bootstrapServers: kafka.bootstrapServers, ...deadLettersTo('unreadable') }
  const start = Math.floor(Date.now() / 1000) - 100
  const admitted: string[] = []
  let deadLetters = 0

  for (const run of [0, 1, 2]) {
    const stop = await stray.startServices(
      {
        devices: buildValidDevices(),
        intake: buildIntake(Serdes.json(), Serdes.json()),
        rules: buildRules(Serdes.json()),
      },
      options,
    )
    const registered = CARS.filter((_car, i) => i !== run)
    const devices = registered.map((id) => ({
      key: stray.anyKey(random, id) ?? 'none',
      value: JSON.stringify(deviceOf({ id, speedLimit: 10 })),
    }))
    const tooFast = { key: 'car-01', value: JSON.stringify(deviceOf({ speedLimit: 999 })) }
    const removal = { key: CARS[run]!, value: null }
    deadLetters += await send('devices', 'devices', [...devices, removal], [tooFast])

    const time = start + run
    admitted.push(...registered.map((car) => `${car} ${time}`))
    const reading = encodeReading(readingAt(0, { time }))
    for (const [topic, value] of [
      ['obd', reading],
      ['obd-checkups', checkupAt(time)],
    ] as const) {
      const valid = [...CARS, ...CARS].map((car) => messageOf(car, value))
      const invalid = [{ value: JSON.stringify(value) }, { key: 'car-01', value: null }]
      deadLetters += await send(topic, 'intake', valid, invalid)
    }
    await kafka.waitForNoLag('rules', { timeoutMs: 60_000 })
    await stop()
  }

  for (const topic of ['readings', 'checkups']) {
    const records = await kafka.records(topic)
    const found = records.map((record) => `${record.key} ${record.json<{ time: number }>().time}`)
    assert.deepEqual(found.toSorted(), admitted.toSorted())
  }
  const alerts = (await kafka.records('alerts')).map((record) => record.json<Alert>().car)
  assert.deepEqual(alerts.toSorted(), CARS)
  assert.equal((await kafka.records('unreadable')).length, deadLetters)
})

test('admits a reading that directly follows its device', async () => {
  const options = { bootstrapServers: kafka.bootstrapServers, ...deadLettersTo('unreadable') }
  const intake = buildIntake(Serdes.json(), Serdes.json())
  const stop = await stray.startServices({ intake }, options)
  const reading = encodeReading(readingAt(0, { time: Math.floor(Date.now() / 1000) }))
  for (const id of CARS) {
    await kafka.produce('devices', { key: id, value: deviceOf({ id }) })
    await kafka.produce('obd', { key: id, value: reading })
  }
  await kafka.waitForNoLag('intake', { timeoutMs: 60_000 })
  await stop()
  assert.deepEqual((await kafka.records('readings')).map(({ key }) => key).toSorted(), CARS)
})
