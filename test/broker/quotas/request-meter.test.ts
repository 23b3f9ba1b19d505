import { beforeEach, expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { RequestMeter } from '../../../src/broker/quotas/request-meter.ts'
import { WindowedRate } from '../../../src/broker/quotas/windowed-rate.ts'

const window = { samples: 11, sampleMs: 1000 }
const [METADATA, WRITE_TXN_MARKERS] = [3, 27]

let clock
let request

beforeEach(() => {
  clock = new VirtualClock()
  // 10% of the event loop, which is one second in an empty ten-second window.
  request = { perSecond: 10, used: new WindowedRate(window) }
})

function start(apiKey = METADATA) {
  const limits = { produce: null, fetch: null, request, mutation: null }
  return new RequestMeter(clock, limits, { window, request: { apiKey, bytes: 100 } })
}

test('counts time on the event loop but not waiting time', () => {
  const quick = start()
  clock.advance(400)
  quick.pauseTiming()
  clock.advance(50_000)
  expect(quick.throttleMs()).toBe(0)
  const slow = start()
  clock.advance(1100)
  // 400 + 1100 ms exceeds the ten-second allowance by 500 ms. The throttle time is capped at one
  // sample.
  expect(slow.throttleMs()).toBe(1000)
  expect(slow.throttleMs()).toBe(1000)
})

test('time spent writing a response counts toward the next request', () => {
  const first = start()
  expect(first.throttleMs()).toBe(0)
  clock.advance(1010)
  first.recordWriteTime()
  expect(start().throttleMs()).toBeGreaterThan(0)
})

test('inter-broker requests are not throttled', () => {
  const markers = start(WRITE_TXN_MARKERS)
  const follower = start()
  follower.exempt()
  clock.advance(5000)
  for (const meter of [markers, follower]) {
    expect(meter.throttleMs()).toBe(0)
    meter.recordWriteTime()
  }
  expect(request.used.rate(clock.monotonic())).toBe(0)
})

test("a follower's fetch is neither throttled by nor charged to consumer_byte_rate", () => {
  const fetch = { perSecond: 2048, used: new WindowedRate(window) }
  const limits = { produce: null, fetch, request: null, mutation: null }
  const meter = () => new RequestMeter(clock, limits, { window, request: { apiKey: 1, bytes: 1 } })
  for (const bytes of [100, 50_000]) {
    const follower = meter()
    follower.exempt()
    expect([follower.fetched(bytes), follower.throttleMs()]).toEqual([0, 0])
  }
  expect(fetch.used.rate(clock.monotonic())).toBe(0)
  expect(meter().fetched(50_000)).toBeGreaterThan(0)
})
