import { expect, test, vi } from 'vitest'
import { awakeClock } from '../../base/suspension.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'

test.each(['a reading', 'a timer'])('a suspension counts as a second if %s follows', (first) => {
  const machine = new VirtualClock()
  const clock = awakeClock(machine)
  const [due, cancelled] = [vi.fn(), vi.fn()]
  clock.at(clock.monotonic() + 10_000, due)
  const alarm = clock.at(10_000, cancelled)
  machine.advance(3000)
  machine.suspend(600_000)
  if (first === 'a timer') machine.advance(0)
  expect([clock.monotonic(), clock.now()]).toEqual([4000, machine.now()])
  machine.advance(5999)
  alarm.cancel()
  expect(due).not.toHaveBeenCalled()
  machine.advance(1)
  expect([due.mock.calls.length, cancelled.mock.calls.length]).toEqual([1, 0])
})

test('idle time counts in full, and leaves no timer', () => {
  const machine = new VirtualClock()
  const clock = awakeClock(machine)
  clock.monotonic()
  machine.advance(600_000)
  expect(machine.nextAlarm()).toBeUndefined()
  expect(clock.monotonic()).toBe(600_000)
})
