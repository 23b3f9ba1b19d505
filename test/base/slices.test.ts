import { expect, test } from 'vitest'
import type { Clock } from '../../base/clock.ts'
import { inSlices, SLICE_MS, SliceQueue } from '../../base/slices.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'

/** Returns a clock on which each step of work takes one millisecond. */
function worked(): { clock: Clock; virtual: VirtualClock; step: () => void } {
  const virtual = new VirtualClock()
  let spent = 0
  const clock: Clock = {
    now: () => virtual.now(),
    monotonic: () => spent,
    at: (deadline, run) => virtual.at(deadline, run),
    endOfTurn: (run) => virtual.endOfTurn(run),
  }
  return {
    clock,
    virtual,
    step: () => {
      spent++
    },
  }
}

function* counted(count: number, step: () => void, said: string[] = []): Generator<void> {
  for (let i = 0; i < count; i++) {
    step()
    said.push(String(i))
    yield
  }
}

test('yields when the time slice is used up and resumes on the next tick', () => {
  const { clock, virtual, step } = worked()
  const said: string[] = []
  let outcome: unknown = 'not yet'
  inSlices(clock, counted(SLICE_MS * 2 + 1, step, said), (error) => (outcome = error))
  expect(said).toHaveLength(SLICE_MS)
  virtual.runTick()
  expect(said).toHaveLength(SLICE_MS * 2)
  expect(outcome).toBe('not yet')
  virtual.settle()
  expect(said).toHaveLength(SLICE_MS * 2 + 1)
  expect(outcome).toBeUndefined()
})

test('stops the work and reports the error when a step throws', () => {
  const { clock, virtual } = worked()
  function* failing(): Generator<void> {
    yield
    throw new Error('step')
  }
  let outcome: unknown
  inSlices(clock, failing(), (error) => (outcome = error))
  virtual.settle()
  expect(String(outcome)).toBe('Error: step')
})

test('a queue runs tasks in order, continues after a failure, and reports when it is idle', () => {
  const { clock, virtual, step } = worked()
  const said: string[] = []
  const queue = new SliceQueue(clock, (error) => said.push(String(error)))
  queue.whenIdle(() => said.push('idle at once'))
  queue.add(counted(SLICE_MS + 1, step, said))
  queue.add(
    (function* () {
      yield said.push('second')
      throw new Error('broken')
    })(),
  )
  queue.add(counted(1, step, said))
  queue.whenIdle(() => said.push('idle'))
  expect(queue.isIdle).toBe(false)
  virtual.settle()
  const first = Array.from({ length: SLICE_MS + 1 }, (_, i) => String(i))
  expect(said).toEqual(['idle at once', ...first, 'second', 'Error: broken', '0', 'idle'])
  expect(queue.isIdle).toBe(true)
})

test('short tasks in a queue share one time slice', () => {
  const { clock, virtual, step } = worked()
  const queue = new SliceQueue(clock, (error) => expect.unreachable(String(error)))
  function* task(left: number): Generator<void> {
    yield step()
    if (left > 1) queue.add(task(left - 1))
  }
  queue.add(task(100))
  expect(clock.monotonic()).toBe(SLICE_MS)
  virtual.settle()
  expect([clock.monotonic(), queue.isIdle]).toEqual([100, true])
})
