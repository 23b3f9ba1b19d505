// The library features that 3bb4d580 added, as programs of that release use them. Do not change this
// file.
import { connect } from 'node:net'
import mqtt from 'mqtt'
import * as protocol from 'samsa/protocol'
import { startKafka } from 'samsa/testing'
import { expect, onTestFinished, test } from 'vitest'

test('the fixture routes MQTT messages to a topic', async () => {
  const mqttRoutes = ['meters/+/power => readings key={1}']
  await using kafka = await startKafka({ topics: { readings: 1 }, mqttRoutes })
  expect(kafka.hasMqtt).toBe(true)
  const meter = await mqtt.connectAsync(kafka.mqttUrl)
  await meter.publishAsync('meters/m1/power', '230', { qos: 1 })
  await meter.endAsync()
  expect(await kafka.waitFor('readings')).toMatchObject({ key: 'm1', value: '230' })
})

test('a client fetches batches with the functions for whole frames', async () => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  await kafka.produce('orders', { value: 'tea' })
  const [host, port] = kafka.bootstrapServers.split(':')
  const socket = connect(Number(port), host)
  onTestFinished(() => void socket.destroy())
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }]
  const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: 'orders', partitions }] }
  socket.write(protocol.encodeRequest(protocol.Fetch, 4, { correlationId: 7 }, request))

  const { value: frame } = await protocol.readFrames(socket, 10_000).next()
  if (!frame) throw new Error('The broker closed the connection')
  const { correlationId, response } = protocol.decodeResponse(protocol.Fetch, 4, frame)
  expect(correlationId).toBe(7)
  const batches = [...protocol.intactBatches(response.responses[0].partitions[0].records)]
  expect(batches.map(({ recordCount }) => recordCount)).toEqual([1])
  expect(protocol.encodeResponse(protocol.Fetch, 4, 7, response).subarray(4)).toEqual(frame)
})
