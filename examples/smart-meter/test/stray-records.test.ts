// Sends readings and junk past MQTT, with any key and to any partition, and restarts the processor.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { deadLettersTo } from '../../lib/dead-letters.ts'
import { seededRandom } from '../../lib/random.ts'
import * as stray from '../../lib/stray-records.ts'
import { Dashboard } from '../src/dashboard.ts'
import { formatReading, QUARTER_S } from '../src/messages.ts'
import { buildTopology } from '../src/topology.ts'

const METERS = ['barn', 'garage', 'house', 'shed']

const kafka = useKafka({ seed: 'seed' })

test('totals the valid readings, and keeps all other records as dead letters', async (t) => {
  const { bootstrapServers } = kafka
  const client = createClient(bootstrapServers, { clientId: 'test' })
  const options = { bootstrapServers, ...deadLettersTo('sma-unreadable') }
  const random = seededRandom(1)
  const invalid = [...stray.junkValues(random), null]
  const send = (topic: string, values: (string | Buffer | null)[]) => {
    const messages = stray
      .shuffled(random, values)
      .map((value) => ({ key: stray.anyKey(random, 'house'), value }))
    return stray.sendAnywhere(client, random, topic, messages)
  }

  for (const run of [0, 1, 2]) {
    const stop = await stray.startServices({ quarters: buildTopology() }, options)
    const readings = METERS.map((name, i) =>
      formatReading(name, { time: run * QUARTER_S, wattHours: run * i * 1000, watts: 0 }),
    )
    await send('sma-kafka', [...readings, ...readings, ...invalid])
    await kafka.waitForNoLag('quarters', { timeoutMs: 60_000 })
    await stop()
  }
  assert.equal((await kafka.records('sma-unreadable')).length, 3 * invalid.length)

  await send('sma-quarters', invalid)
  const dashboard = new Dashboard(bootstrapServers)
  t.after(() => dashboard.stop())
  const warnings: string[] = []
  let unread =
    (await kafka.records('sma-kafka')).length + (await kafka.records('sma-quarters')).length
  dashboard.on('warning', (warning) => warnings.push(warning)).on('record', () => unread--)
  await dashboard.start()
  const isDone = () => unread === 0
  while (!isDone()) await sleep(10)
  const shown = Array.from(dashboard.meters, ([name, { quarters }]) => [
    name,
    quarters.map(({ kWh }) => kWh),
  ])
  assert.deepEqual(
    Object.fromEntries(shown),
    Object.fromEntries(METERS.map((name, i) => [name, [i, i]])),
  )
  assert.equal(warnings.length, 1)
})
