// The client of the subscription benchmark. It sends all its packets at once, as a home automation
// server does at startup.
import { connect } from 'node:net'
import * as mqtt from 'mqtt-packet'

const TIMEOUT_MS = 300_000

export async function retainMessages(port: number, count: number): Promise<void> {
  const flags = { qos: 1, retain: true, dup: false } as const
  await exchange(port, count, 1, (n) => {
    return { cmd: 'publish', topic: `home/${n}/state`, payload: 'on', messageId: n, ...flags }
  })
}

/** Returns the seconds until every SUBACK and retained message has arrived. */
export function subscribe(port: number, count: number, lastLevel: string): Promise<number> {
  return exchange(port, count, 2, (n) => {
    const subscriptions = [{ topic: `home/${n}/${lastLevel}`, qos: 0 as const }]
    return { cmd: 'subscribe', messageId: n, subscriptions }
  })
}

function exchange(
  port: number,
  count: number,
  responsesEach: number,
  packetOf: (n: number) => mqtt.Packet,
): Promise<number> {
  const packets = Array.from({ length: count }, (_, index) => mqtt.generate(packetOf(index + 1)))
  const socket = connect({ port, host: '127.0.0.1', noDelay: true, timeout: TIMEOUT_MS })
  const parser = mqtt.parser()
  const started = performance.now()
  let left = count * responsesEach
  parser.on('packet', ({ cmd }) => {
    if (cmd === 'connack') socket.write(Buffer.concat(packets))
    else if (--left === 0) socket.end(mqtt.generate({ cmd: 'disconnect' }))
  })
  socket.on('data', (chunk: Buffer) => parser.parse(chunk)).on('timeout', () => socket.destroy())
  socket.write(mqtt.generate({ cmd: 'connect', clientId: 'home', clean: true, keepalive: 0 }))
  return new Promise((resolve, reject) => {
    socket.on('error', reject).on('close', () => {
      if (left === 0) resolve((performance.now() - started) / 1000)
      else reject(new Error(`The connection closed with ${left} responses missing`))
    })
  })
}
