// A small MQTT client over TCP or TLS, for tests of fixtures and commands that open real ports.
import { EventEmitter, once } from 'node:events'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { generate, parser } from 'mqtt-packet'
import { onTestFinished } from 'vitest'

/** `fields` are fields of the CONNECT packet. The connection closes when the test ends. */
export async function connectMqtt(
  url,
  { ca = undefined, acknowledges = true, ...fields }: Record<string, unknown> = {},
) {
  const address = { host: new URL(url).hostname, port: Number(new URL(url).port) }
  const socket =
    ca === undefined ? connect(address) : connectTls({ ...address, ca: ca as string[] })
  onTestFinished(() => void socket.destroy())
  const version = { protocolVersion: fields['protocolVersion'] ?? 4 }
  const send = (packet) => socket.write(generate(packet, version))
  const events = new EventEmitter().on('error', () => undefined)
  const call = async (packet, response) => {
    send(packet)
    return (await once(events, response))[0]
  }
  const messages: string[] = []
  const packets = parser(version).on('packet', (packet) => {
    if (packet.cmd === 'publish') {
      messages.push(`${packet.topic} ${packet.payload}`)
      if (packet.qos === 1 && acknowledges) send({ cmd: 'puback', messageId: packet.messageId })
    }
    events.emit(packet.cmd, packet)
  })
  socket.setNoDelay().on('data', (bytes: Buffer) => packets.parse(bytes))
  socket.on('error', (error) => events.emit('error', error))
  socket.on('close', () => events.emit('error', new Error('the MQTT connection was closed')))
  let messageId = 0
  return {
    socket,
    send,
    connack: await call({ cmd: 'connect', clientId: '', ...fields }, 'connack'),
    publish: (topic, payload, retain = false) =>
      call({ cmd: 'publish', topic, payload, retain, qos: 1, messageId: ++messageId }, 'puback'),
    subscribe: (topic) =>
      call(
        { cmd: 'subscribe', subscriptions: [{ topic, qos: 1 }], messageId: ++messageId },
        'suback',
      ),
    /** Waits for the message `TOPIC PAYLOAD`, and returns all messages since the last call. */
    async until(last) {
      while (!messages.includes(last)) await once(events, 'publish')
      return messages.splice(0)
    },
  }
}
