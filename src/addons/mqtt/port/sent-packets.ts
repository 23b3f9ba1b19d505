// Lets a reset receive the packets that clients have already sent. A test cannot wait for a QoS 0
// message or a disconnect, because the server acknowledges neither.
//
// A reset waits for these packets for up to 60 ms on Linux, and 220 ms elsewhere.
import type { Client } from '../../../client/index.ts'
import type { Device } from './device.ts'

/** The ticks in which a client in this process sends, and the port sees the data and the close. */
const QUIET_TICKS = 4
/** A client may never stop publishing. */
const MAX_READ_MS = 1000
/** A little more than the time by which the operating system delays a TCP acknowledgement. */
const DELAYED_ACK_MS = process.platform === 'linux' ? 60 : 220

export async function receiveSentPackets(
  client: Client,
  devices: ReadonlySet<Device>,
): Promise<void> {
  await readUntilQuiet(client, devices)
  // With Nagle's algorithm, which most MQTT clients leave on, the client's kernel holds back small
  // writes until its last segment is acknowledged. Without a response, that happens on a timer.
  let lastMs = -Infinity
  for (const { link, lastActiveMs } of devices) {
    if (!link.hasSentLast) lastMs = Math.max(lastMs, lastActiveMs)
  }
  const waitMs = lastMs + DELAYED_ACK_MS - client.clock.monotonic()
  if (waitMs > 0) await client.sleep(waitMs)
  await readUntilQuiet(client, devices)
}

async function readUntilQuiet(client: Client, devices: ReadonlySet<Device>): Promise<void> {
  const deadline = client.clock.monotonic() + MAX_READ_MS
  const received = (): number => [...devices].reduce((sum, { link }) => sum + link.receivedBytes, 0)
  const isAnyPaused = (): boolean => [...devices].some((device) => device.isPaused())
  while (client.clock.monotonic() < deadline) {
    const before = received()
    const wasPaused = isAnyPaused()
    for (let tick = 0; tick < QUIET_TICKS; tick++) await client.yieldToEventLoop()
    if (wasPaused) await client.sleep(1)
    else if (received() === before) return
  }
}
