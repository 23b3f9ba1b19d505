import { describe, expect, test } from 'vitest'
import { Deadlines } from '../../../base/deadlines.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { StateMachineHost, type RejectionReason } from '../../../src/broker/machine/host.ts'
import type { StateMachine } from '../../../src/broker/machine/machine.ts'
import { conformanceSuite } from './conformance.ts'

// Tests the host's guarantees with a minimal state machine: a set of counters.
interface Counters {
  readonly sums: Map<string, number>
  readonly parked: string[]
}
type CounterInput =
  | { kind: 'add'; name: string; by: number; token: string }
  | { kind: 'read'; name: string; token: string }
  | { kind: 'park'; token: string }
  | { kind: 'boom' }
type CounterRecord = { name: string; by: number }

interface CounterTypes {
  state: Counters
  input: CounterInput
  record: CounterRecord
  token: string
  response: number
  image: null
  message: never
}

const counters: StateMachine<CounterTypes> = {
  name: 'counters',
  create: () => ({ sums: new Map(), parked: [] }),
  decide(state, input, around) {
    switch (input.kind) {
      case 'add': {
        const response = (state.sums.get(input.name) ?? 0) + input.by
        return {
          records: [{ name: input.name, by: input.by }],
          effects: [{ kind: 'respond', token: input.token, response }],
        }
      }
      case 'read': {
        const response = state.sums.get(input.name) ?? 0
        return { records: [], effects: [{ kind: 'respond', token: input.token, response }] }
      }
      case 'park':
        state.parked.push(input.token)
        return {
          records: [],
          effects: [{ kind: 'timer', key: 'wake', at: around.monotonic + 100 }],
        }
      case 'timer': {
        const effects = state.parked
          .splice(0)
          .map((token) => ({ kind: 'respond' as const, token, response: -1 }))
        return { records: [], effects }
      }
      case 'boom':
        throw new Error('boom')
      case 'loaded':
        return { records: [], effects: [] }
    }
  },
  apply(state, { name, by }) {
    state.sums.set(name, (state.sums.get(name) ?? 0) + by)
  },
}

class ListLog {
  records: CounterRecord[] = []
  committed = 0
  epoch = 0
  full = false

  append(
    records: readonly CounterRecord[],
  ): { firstOffset: number; lastOffset: number } | { failure: string } {
    if (this.full) return { failure: 'full' }
    const firstOffset = this.records.length
    this.records.push(...records)
    return { firstOffset, lastOffset: this.records.length - 1 }
  }

  highWatermark(): number {
    return this.committed
  }

  leaderEpoch(): number {
    return this.epoch
  }

  replay(visit: (record: CounterRecord, offset: number) => void, done: (end: number) => void) {
    this.records.forEach(visit)
    done(this.records.length)
  }
}

function start(maxOpenRequests = 10) {
  const log = new ListLog()
  const clock = new VirtualClock()
  const said: string[] = []
  const host = new StateMachineHost<CounterTypes>({
    machine: counters,
    log,
    clock,
    deadlines: new Deadlines(clock),
    random: seededRandom(1),
    image: () => null,
    respond: (token, response) => {
      if (token === 'deaf') throw new Error('nobody hears')
      said.push(`${token}=${response}`)
    },
    reject: (token: string, why: RejectionReason) => said.push(`${token}: ${why}`),
    broken: (error) => said.push(String(error)),
    unexpected: (error) => said.push(`unexpected ${String(error)}`),
    maxOpenRequests,
    maxHeldMs: 5000,
  })
  return { log, clock, said, host }
}

describe('the machine host', () => {
  test("delays a write's response, and any read that saw the write, until it is committed", () => {
    const { log, said, host } = start()
    host.becomeLeader()
    host.submit({ kind: 'add', name: 'a', by: 2, token: 'w' }, 'w')
    host.submit({ kind: 'read', name: 'a', token: 'r' }, 'r')
    expect(said).toEqual([])
    log.committed = 1
    host.committed(1)
    expect(said).toEqual(['w=2', 'r=2'])
    host.submit({ kind: 'read', name: 'a', token: 'r2' }, 'r2')
    expect(said.at(-1)).toBe('r2=2')
  })

  test('times out a response whose record is not committed in time, and continues', () => {
    const { log, clock, said, host } = start()
    host.becomeLeader()
    host.submit({ kind: 'add', name: 'a', by: 2, token: 'w' }, 'w')
    clock.advance(3000)
    host.submit({ kind: 'read', name: 'a', token: 'r' }, 'r')
    clock.advance(2010)
    expect(said).toEqual(['w: late'])
    clock.advance(3000)
    expect(said).toEqual(['w: late', 'r: late'])
    expect([host.hasHeldEffects(), host.openRequests()]).toEqual([false, 0])
    log.committed = 1
    host.submit({ kind: 'read', name: 'a', token: 'r2' }, 'r2')
    expect(said.at(-1)).toBe('r2=2')
  })

  test('fails pending responses and rebuilds its state when an append fails', () => {
    const { log, said, host } = start()
    host.becomeLeader()
    host.submit({ kind: 'add', name: 'a', by: 2, token: 'w' }, 'w')
    log.full = true
    host.submit({ kind: 'add', name: 'a', by: 3, token: 'x' }, 'x')
    expect(said).toEqual(['w: not-leader', 'x: not-leader'])
    expect(host.state().sums.get('a')).toBe(2)
  })

  test('rejects requests before it leads, when it is full and after it resigns', () => {
    const { said, host } = start(1)
    host.submit({ kind: 'read', name: 'a', token: 'early' }, 'early')
    host.becomeLeader()
    host.submit({ kind: 'park', token: 'p' }, 'p')
    host.submit({ kind: 'park', token: 'q' }, 'q')
    host.resign()
    expect(said).toEqual(['early: not-leader', 'q: full', 'p: not-leader'])
  })

  test('reports a response that cannot be delivered, and continues', () => {
    const { log, said, host } = start()
    host.becomeLeader()
    for (const token of ['x', 'deaf', 'y']) {
      host.submit({ kind: 'add', name: 'a', by: 1, token }, token)
    }
    log.committed = 3
    host.committed(3)
    host.submit({ kind: 'read', name: 'a', token: 'deaf' }, 'deaf')
    host.submit({ kind: 'read', name: 'a', token: 'r' }, 'r')
    const deaf = 'unexpected Error: nobody hears'
    expect(said).toEqual(['x=1', deaf, 'y=3', deaf, 'r=3'])
    expect(host.phase()).toBe('leading')
  })

  test('fails pending responses when the leader epoch changes', () => {
    const { log, said, host } = start()
    host.becomeLeader()
    host.submit({ kind: 'add', name: 'a', by: 1, token: 'w' }, 'w')
    log.epoch = 1
    host.submit({ kind: 'add', name: 'a', by: 1, token: 'x' }, 'x')
    expect(said).toEqual(['w: not-leader', 'x: not-leader'])
  })

  test('delivers fired timers as inputs and ignores timers from before a rebuild', () => {
    const { clock, said, host } = start()
    host.becomeLeader()
    host.submit({ kind: 'park', token: 'p' }, 'p')
    clock.advance(100)
    expect(said).toEqual(['p=-1'])
    host.submit({ kind: 'park', token: 'q' }, 'q')
    host.becomeLeader()
    clock.advance(1000)
    expect(said).toEqual(['p=-1', 'q: not-leader'])
  })

  test('stops and rejects all requests after an invariant violation', () => {
    const { said, host } = start()
    host.becomeLeader()
    host.submit({ kind: 'park', token: 'p' }, 'p')
    host.submit({ kind: 'boom' })
    host.submit({ kind: 'read', name: 'a', token: 'r' }, 'r')
    expect(said).toEqual(['p: not-leader', 'Error: boom', 'r: not-leader'])
  })
})

conformanceSuite<CounterTypes>('counters', {
  machine: () => counters,
  image: () => null,
  token: (serial) => `t${serial}`,
  input(random, token) {
    const name = `c${randomBelow(random, 3)}`
    const dice = randomBelow(random, 4)
    if (dice === 0) return { input: { kind: 'read', name, token }, token }
    if (dice === 1) return { input: { kind: 'park', token }, token }
    return { input: { kind: 'add', name, by: randomBelow(random, 9), token }, token }
  },
  hard: (state) => new Map(state.sums),
})

test('sends a message once its records are committed, but never after a rebuild', () => {
  const log = new ListLog()
  const clock = new VirtualClock()
  const sent: string[] = []
  type Announcing = Omit<CounterTypes, 'state' | 'input' | 'message'> & {
    state: null
    input: string
    message: string
  }
  const announcing: StateMachine<Announcing> = {
    name: 'announcing',
    create: () => null,
    decide(_, input) {
      if (typeof input !== 'string') return { records: [], effects: [] }
      const effects = [{ kind: 'send' as const, message: input }]
      return { records: [{ name: input, by: 1 }], effects }
    },
    apply: () => undefined,
  }
  const host = new StateMachineHost<Announcing>({
    machine: announcing,
    log,
    clock,
    deadlines: new Deadlines(clock),
    random: seededRandom(1),
    image: () => null,
    respond: () => undefined,
    send: (message: string) => void sent.push(message),
    reject: () => undefined,
    broken: () => undefined,
    unexpected: () => undefined,
    maxOpenRequests: 1,
  })
  host.becomeLeader()
  host.submit('first')
  host.submit('second')
  expect([sent, host.hasHeldEffects()]).toEqual([[], true])
  log.committed = 1
  host.committed(1)
  expect(sent).toEqual(['first'])
  host.becomeLeader()
  host.committed(2)
  expect([sent, host.hasHeldEffects()]).toEqual([['first'], false])
})
