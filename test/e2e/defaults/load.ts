// Watches the driver's event loop. A slow driver has slow relays, which disturb the clients.
import { sleep } from '../../support/until.ts'

const MAX_STALL_MS = 1500
const PROBES = 10
const PROBE_MS = 80
const MAX_MEAN_LAG_MS = 20
const MAX_ADMISSION_MS = 20_000

let lastAdmission = Promise.resolve()

/** Admits one caller at a time, once timers are punctual. Starting a client is expensive. */
export function admit(): Promise<void> {
  lastAdmission = lastAdmission.then(async () => {
    const deadline = performance.now() + MAX_ADMISSION_MS
    while ((await meanLagMs()) > MAX_MEAN_LAG_MS && performance.now() < deadline);
  })
  return lastAdmission
}

export function watchStalls() {
  const stalls = { count: 0, stop: () => clearInterval(timer) }
  let last = performance.now()
  const timer = setInterval(() => {
    if (performance.now() - last > MAX_STALL_MS) stalls.count++
    last = performance.now()
  }, 100)
  return stalls
}

async function meanLagMs(): Promise<number> {
  const start = performance.now()
  for (let i = 0; i < PROBES; i++) await sleep(PROBE_MS)
  return (performance.now() - start) / PROBES - PROBE_MS
}
