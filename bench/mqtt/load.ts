// Simulates MQTT devices that only publish. Usage: load.ts PORT DEVICES WINDOW MESSAGES. To keep
// the client cheap, packets are built before timing starts, and acknowledgements are counted
// without parsing. Prints the seconds from the first message to the last acknowledgement, and the
// time of that first message. With 0 messages it prints `ready` and stays connected.
import { connect, type Socket } from 'node:net'
import * as mqtt from 'mqtt-packet'

const [port, devices, window, messages] = process.argv.slice(2).map(Number) as [
  number,
  number,
  number,
  number,
]
const PAYLOAD_BYTES = 100
const PUBACK_BYTES = 4
const CONNACK_BYTES = 4

interface Device {
  readonly socket: Socket
  /** `window` concatenated PUBLISH packets of `size` bytes each. */
  readonly packets: Buffer
  readonly size: number
  left: number
}

const all: Device[] = []
for (let number = 0; number < devices; number++) all.push(await open(`d${number}`))
if (messages === 0) process.stdout.write('ready\n')
else {
  const [started, startedAt] = [performance.now(), Date.now()]
  await Promise.all(all.map((device) => send(device)))
  process.stdout.write(`${(performance.now() - started) / 1000} ${startedAt}\n`)
  for (const { socket } of all) socket.end(mqtt.generate({ cmd: 'disconnect' }))
}

function open(clientId: string): Promise<Device> {
  const packets = Array.from({ length: Math.max(1, window) }, (_, index) =>
    mqtt.generate({
      cmd: 'publish',
      topic: `fleet/${clientId}/seq`,
      payload: Buffer.alloc(PAYLOAD_BYTES, 'x'),
      qos: 1,
      messageId: index + 1,
      dup: false,
      retain: false,
    }),
  )
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    socket.on('error', reject)
    socket.write(mqtt.generate({ cmd: 'connect', clientId, clean: true, keepalive: 0 }))
    const left = Math.floor(messages / devices)
    socket.once('data', (chunk: Buffer) => {
      if (chunk.length !== CONNACK_BYTES || chunk[3] !== 0) reject(new Error('refused'))
      resolve({ socket, packets: Buffer.concat(packets), size: packets[0]!.length, left })
    })
  })
}

/**
 * Keeps `window` messages in flight. Acknowledgements arrive in order, so the same packets can be
 * reused in a cycle.
 */
function send(device: Device): Promise<void> {
  const { socket, packets, size } = device
  let unacknowledged = 0
  let next = 0
  let rest = 0
  const fill = (): void => {
    while (device.left > 0 && unacknowledged < window) {
      const count = Math.min(device.left, window - unacknowledged, window - next)
      socket.write(packets.subarray(next * size, (next + count) * size))
      next = (next + count) % window
      unacknowledged += count
      device.left -= count
    }
  }
  return new Promise((resolve) => {
    socket.on('data', (chunk: Buffer) => {
      rest += chunk.length
      unacknowledged -= Math.floor(rest / PUBACK_BYTES)
      rest %= PUBACK_BYTES
      if (device.left === 0 && unacknowledged === 0) resolve()
      else fill()
    })
    fill()
  })
}
