// Tests the fields of POST /clusters that imitate another framework's embedded Kafka.
import { expect, onTestFinished, test } from 'vitest'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import { startKafka } from '../../../src/testing/setup/start-kafka.ts'
import { freePorts } from '../../support/port.ts'
import { accepts, occupy } from '../free-ports.ts'

async function controlPort(defaults = {}) {
  const kafka = await startKafka()
  const clusters = new Clusters(kafka, defaults)
  const control = await openControlPort({ clusters }, { host: '127.0.0.1', port: 0 }, '1.0.0')
  onTestFinished(async () => {
    await control.stop()
    await clusters.stopOthers()
    await kafka.stop()
  })
  return async (path: string, body = {}) => {
    const url = `http://127.0.0.1:${control.address.port}/clusters${path}`
    const headers = { 'content-type': 'application/json' }
    const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })
    return response.status === 204 ? undefined : JSON.parse(await response.text())
  }
}

test('gives each broker its own port, and numbers the brokers from firstBrokerId', async () => {
  const post = await controlPort()
  const port = await freePorts(2)
  const cluster = await post('', { name: 'a', ports: [port + 1, 0, port], firstBrokerId: 0 })
  expect(cluster.bootstrapServers).toMatch(new RegExp(`:${port + 1},.+:\\d+,.+:${port}$`))
  await post('/a/brokers/2/stop')
  expect(await accepts('127.0.0.1', port)).toBe(false)
  await post('/a/brokers/2/restart')
  expect(await accepts('127.0.0.1', port)).toBe(true)
  expect((await post('/a/brokers/3/stop')).error).toContain('expected an ID from 0 to 2')
})

test('starts a single broker for one port, even if the default is a cluster', async () => {
  const post = await controlPort({ brokers: 3 })
  const port = await freePorts(1)
  const cluster = await post('', { name: 'a', ports: [port], firstBrokerId: 0 })
  expect(cluster.bootstrapServers).toBe(`127.0.0.1:${port}`)
  expect((await post('/a/brokers/1/stop')).error).toContain('the only broker has ID 0')
})

test('lists the unknown and removed keys that it ignores, and still checks the others', async () => {
  const post = await controlPort()
  const config = { port: '9092', 'no.such.key': '1', 'num.partitions': '2' }
  const cluster = await post('', { name: 'a', config, ignoreUnknownConfig: true })
  expect(cluster.ignoredConfig).toEqual(['port', 'no.such.key'])
  expect((await post('', { name: 'b', config })).error).toContain('not supported')
  const invalid = { name: 'c', config: { ...config, 'num.partitions': 'x' } }
  expect((await post('', { ...invalid, ignoreUnknownConfig: true })).error).toContain("'x'")
})

test('rejects invalid fields and a taken port', async () => {
  const post = await controlPort()
  const port = await freePorts(1)
  await occupy('127.0.0.1', port)
  for (const [fields, message] of [
    [{ ports: [0, port] }, `Port ${port} is taken, so broker 2`],
    [{ ports: [] }, 'expected one integer for each broker'],
    [{ ports: ['9092'] }, 'expected one integer for each broker'],
    [{ ports: [0, 80] }, 'Invalid port 80'],
    [{ ports: [2000, 2000] }, 'expected a different port for each broker'],
    [{ ports: [0], brokers: 2 }, 'Cannot set ports together with brokers'],
    [{ firstBrokerId: -1 }, 'Invalid firstBrokerId -1'],
    [{ ignoreUnknownConfig: 'yes' }, 'expected true or false'],
  ] as const) {
    expect((await post('', { name: 'a', ...fields })).error).toContain(message)
  }
})
