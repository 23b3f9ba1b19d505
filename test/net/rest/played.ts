// Awaits promises on virtual time, with real event loop ticks in between for Node's streams and
// HTTP.
import assert from 'node:assert'
import { setImmediate } from 'node:timers/promises'
import type { VirtualClock } from '../../../base/virtual-clock.ts'
import type { Socket, SocketEvents } from '../../../src/net/network.ts'

/**
 * Awaits `promise`, and advances virtual time only while nothing else can run. Fails after ten
 * virtual minutes. `yieldToLoop` can also wait for other work that takes real time.
 */
export async function played<Value>(
  clock: VirtualClock,
  promise: Promise<Value>,
  yieldToLoop: () => Promise<unknown> = () => setImmediate(),
): Promise<Value> {
  const state = { isDone: false }
  const finish = () => (state.isDone = true)
  promise.then(finish, finish)
  const end = clock.monotonic() + 600_000
  for (let idle = 0; !state.isDone;) {
    await yieldToLoop()
    idle = clock.runTick() ? 0 : idle + 1
    if (idle < 2 || state.isDone) continue
    assert(clock.monotonic() < end && clock.fireNext(), 'the promise never settles')
    idle = 0
  }
  return promise
}

export function passed(clock: VirtualClock, ms: number): Promise<void> {
  return played(clock, new Promise((resolve) => clock.at(clock.monotonic() + ms, resolve)))
}

/**
 * The in-memory network has no half-close. Returns a function that notifies the port that the
 * client of its newest connection has closed its sending side.
 */
export function halfCloser(port: { accept(socket: Socket): SocketEvents }): () => void {
  const accept = port.accept.bind(port)
  let newest: SocketEvents
  port.accept = (socket) => (newest = accept(socket))
  return () => newest.ended()
}
