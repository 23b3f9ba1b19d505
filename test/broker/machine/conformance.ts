// A conformance suite for the state machine contract (see "State machines" in
// docs/contributing/internals.md). It injects random append failures, delayed commits and lost log
// tails, and checks that the hard state always equals a replay of the log, that no response is sent
// before the records that its `decide` call saw are committed, and that every request is answered
// or rejected. A read must see exactly the committed records, and a write below the minimum ISR
// must append nothing.
import { describe, expect, test } from 'vitest'
import { Deadlines } from '../../../base/deadlines.ts'
import { randomBelow, seededRandom, type Random } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { StateMachineHost, type StateMachineLog } from '../../../src/broker/machine/host.ts'
import type { StateMachine, StateMachineTypes } from '../../../src/broker/machine/machine.ts'
import { seedsOf } from '../../support/seeds.ts'

export interface ConformanceSubject<T extends StateMachineTypes> {
  machine(): StateMachine<T>
  image(): T['image']
  /** Returns a token that is unique for `serial`. */
  token(serial: number): T['token']
  /** Returns a random valid input. The input expects a response if and only if it uses `token`. */
  input(
    random: Random,
    token: T['token'],
    state: T['state'],
  ): {
    readonly input: T['input']
    readonly token?: T['token']
  }
  /** The hard state as a plain value that toEqual can compare. */
  hard(state: T['state']): unknown
}

export function conformanceSuite<T extends StateMachineTypes>(
  name: string,
  subject: ConformanceSubject<T>,
  seeds = 25,
): void {
  describe(`${name} keeps the machine contract`, () => {
    for (const seed of seedsOf(1, seeds)) {
      test(`seed ${seed}`, () => {
        playSchedule(subject, seed)
      })
    }
  })
}

interface Batch<RecordType> {
  readonly firstOffset: number
  readonly records: readonly RecordType[]
}

/** An in-memory log with failing appends, delayed commits and loss of the uncommitted tail. */
class UnreliableLog<RecordType> implements StateMachineLog<RecordType> {
  batches: Batch<RecordType>[] = []
  end = 0
  committed = 0
  epoch = 0
  isBelowMinIsr = false
  appendedTo = (_endOffset: number): void => undefined
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  append(
    records: readonly RecordType[],
  ): { firstOffset: number; lastOffset: number } | { failure: string } {
    if (randomBelow(this.#random, 12) === 0) return { failure: 'no space left' }
    // An offset gap simulates control batches, which state machines do not see.
    const firstOffset = this.end + randomBelow(this.#random, 2)
    this.batches.push({ firstOffset, records })
    this.end = firstOffset + records.length
    this.appendedTo(this.end)
    return { firstOffset, lastOffset: this.end - 1 }
  }

  highWatermark(): number {
    return this.committed
  }

  leaderEpoch(): number {
    return this.epoch
  }

  replication() {
    return this.isBelowMinIsr ? ('below-min-isr' as const) : ('replicated' as const)
  }

  replay(
    visit: (record: RecordType, offset: number) => void,
    done: (endOffset: number) => void,
  ): void {
    for (const { firstOffset, records } of this.batches) {
      records.forEach((record, i) => visit(record, firstOffset + i))
    }
    done(this.end)
  }

  commitSome(): void {
    const open = this.batches.filter(({ firstOffset }) => firstOffset >= this.committed)
    const batch = open[randomBelow(this.#random, Math.max(1, open.length))]
    if (batch !== undefined) this.committed = batch.firstOffset + batch.records.length
  }

  loseTail(): void {
    this.batches = this.batches.filter(({ firstOffset }) => firstOffset < this.committed)
    this.end = this.committed
    this.epoch++
  }
}

function playSchedule<T extends StateMachineTypes>(
  subject: ConformanceSubject<T>,
  seed: number,
): void {
  const random = seededRandom(seed)
  const clock = new VirtualClock()
  const log = new UnreliableLog<T['record']>(random)
  const machine = subject.machine()
  const seenEnd = new Map<T['token'], number>()
  const waiting = new Set<T['token']>()
  let deciding: T['token'][] = []
  log.appendedTo = (end) => {
    for (const token of deciding) seenEnd.set(token, end)
  }
  const host = new StateMachineHost<T>({
    machine: {
      ...machine,
      read(views, input, around) {
        const read = machine.read?.(views, input, around)
        expect(subject.hard(views.committed)).toEqual(replayed(log.committed))
        if (read !== undefined) seenEnd.set([...waiting].at(-1), log.committed)
        return read
      },
      decide(state, input, around) {
        const decision = machine.decide(state, input, around)
        deciding = []
        for (const effect of decision.effects) {
          if (effect.kind !== 'respond') continue
          deciding.push(effect.token)
          seenEnd.set(effect.token, log.end)
        }
        return decision
      },
    },
    log,
    clock,
    deadlines: new Deadlines(clock),
    random,
    image: () => subject.image(),
    respond(token) {
      expect(waiting.delete(token), 'answered once').toBe(true)
      expect(log.committed).toBeGreaterThanOrEqual(seenEnd.get(token)!)
    },
    reject(token) {
      expect(waiting.delete(token), 'refused once').toBe(true)
    },
    unexpected(error) {
      throw error
    },
    broken(error) {
      if (!String(error).includes('could not append to the log after loading it')) throw error
    },
    maxOpenRequests: 100,
  })
  function replayed(end = Infinity): unknown {
    const state = machine.create()
    log.replay(
      (record, offset) => offset < end && machine.apply(state, record, offset),
      () => undefined,
    )
    return subject.hard(state)
  }
  host.becomeLeader()
  for (let step = 0; step < 150 && host.phase() === 'leading'; step++) {
    const dice = randomBelow(random, 20)
    if (dice < 13) {
      const token = subject.token(step)
      const next = subject.input(random, token, host.state())
      if (next.token !== undefined) waiting.add(next.token)
      const { end } = log
      log.isBelowMinIsr = step % 10 === 9
      host.submit(next.input, next.token)
      if (log.isBelowMinIsr && next.token !== undefined && machine.isWrite?.(next.input)) {
        expect([log.end, waiting.has(next.token)]).toEqual([end, false])
      }
    } else if (dice < 16) {
      log.commitSome()
      host.committed(log.highWatermark())
    } else if (dice < 19) {
      clock.advance(randomBelow(random, 5_000))
    } else {
      log.loseTail()
      host.becomeLeader()
    }
    if (host.phase() === 'leading') expect(subject.hard(host.state())).toEqual(replayed())
  }
  log.committed = log.end
  host.committed(log.end)
  host.resign()
  expect([...waiting], 'every request is answered or refused').toEqual([])
}
