// Tests how a broker handles errors when it registers with the controller.
import { expect, test } from 'vitest'
import { Deadlines } from '../../../base/deadlines.ts'
import { errors } from '../../../protocol/errors.ts'
import { BrokerLifecycleManager } from '../../../src/broker/controller/broker-lifecycle.ts'
import { ManualClock } from '../machine/manual-clock.ts'

function registered(responses: number[]) {
  const clock = new ManualClock()
  const left = [...responses]
  const outcomes: number[] = []
  const lifecycle = new BrokerLifecycleManager({
    clock,
    deadlines: new Deadlines(clock),
    register: (respond) => respond({ throttleTimeMs: 0, errorCode: left.shift()!, brokerEpoch: 7 }),
    heartbeat: () => undefined,
    brokerId: 1,
    appliedOffset: () => 0,
    directories: () => ({ offlineLogDirs: [], cordonedLogDirs: [] }),
    heartbeatMs: 1000,
    isHealthy: () => true,
    registrationMs: 60_000,
    replaced: () => undefined,
  })
  lifecycle.register((errorCode) => outcomes.push(errorCode))
  clock.advance(10_000)
  return { outcomes, left }
}

test.each([
  errors.NOT_CONTROLLER,
  errors.DUPLICATE_BROKER_REGISTRATION,
  errors.KAFKA_STORAGE_ERROR,
])('retries registration after error %i', (errorCode) => {
  const responses = [errorCode, errorCode, errors.NONE]
  expect(registered(responses)).toEqual({ outcomes: [errors.NONE], left: [] })
})

test('fails startup on a non-retriable registration error', () => {
  const responses = [errors.INVALID_REGISTRATION, errors.NONE]
  expect(registered(responses)).toEqual({
    outcomes: [errors.INVALID_REGISTRATION],
    left: [errors.NONE],
  })
})
