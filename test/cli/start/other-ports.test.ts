// The ports for MQTT and for control are there before the broker is: who asks only the broker whether all
// is ready, as `samsa ready` does, is right about them.
import { connect } from 'node:net'
import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
// Loaded with this file, not while a test waits.
import '../../../src/cli/start/control-port.ts'
import '../../../src/cli/start/mqtt.ts'
import { OtherPorts } from '../../../src/cli/start/other-ports.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { silentLogger } from '../../../base/logger.ts'
import { fakeContext } from '../fake-context.ts'

const OPTIONS = { route: [], routes: undefined, 'dead-letter-topic': undefined }

function take(options) {
  const config = loadConfig({ set: ['listeners=PLAINTEXT://127.0.0.1:0'] })
  const context = fakeContext({ network: async () => tcpNetwork(), clock: systemClock() })
  const around = { context, config, log: silentLogger }
  return OtherPorts.take(around, { ...OPTIONS, ...options }).then((ports) => ({ ports, config }))
}

/** A device that connects; settles with the first bytes that it is sent, '' if it is sent away. */
function device({ port }) {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => {
      // CONNECT of MQTT 3.1.1, a clean session of client `a`.
      socket.write(Buffer.from('100d00044d51545404020000000161', 'hex'))
    })
    socket.on('data', (bytes) => {
      resolve(bytes.toString('hex'))
      socket.destroy()
    })
    socket.on('error', () => resolve(''))
    socket.on('close', () => resolve(''))
  })
}

test('who connects before the broker is ready waits for it', async () => {
  const { ports, config } = await take({ 'mqtt-port': '0', 'control-port': '0' })
  const connected = device(ports.mqtt)
  const asked = fetch(`http://127.0.0.1:${ports.control!.port}/status`)
  const options = { config, memory: true, log: silentLogger, failed: () => undefined }
  const broker = await ports.startBroker!(options)
  await ports.serve(broker.listeners[0]!)
  expect(await connected).toBe('20020000')
  expect((await asked).status).toBe(200)
  await ports.stop()
  await broker.stop()
})

test('who waits for a broker that does not start is sent away', async () => {
  const { ports } = await take({ 'mqtt-port': '0', 'control-port': '0' })
  const connected = device(ports.mqtt)
  const asked = fetch(`http://127.0.0.1:${ports.control!.port}/status`)
  const refused = expect(asked).rejects.toThrow('fetch failed')
  // Both are there.
  await device(ports.control)
  await ports.stop()
  await refused
  expect(await connected).toBe('')
})

test('a port that is taken is named before anything else starts', async () => {
  const { ports } = await take({ 'control-port': '0' })
  const port = String(ports.control!.port)
  await expect(take({ 'control-port': port })).rejects.toThrow(
    `Cannot open the control port ${port}: the port is already in use. Choose another port with --control-port.`,
  )
  await expect(take({ 'mqtt-port': port })).rejects.toThrow(
    `MQTT port ${port} is already in use. Choose another port with --mqtt-port.`,
  )
  await ports.stop()
})
