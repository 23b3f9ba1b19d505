// The shards of a coordinator on this broker: one machine for each partition of its internal topic
// that is led here. Turns "not here", "still loading" and "too busy" into Kafka's error codes, and
// knows nothing of what a machine decides.
import { assert } from '../../../base/assert.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import { gather } from '../../../base/gather.ts'
import type { Random } from '../../../base/random.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { MachineHost, type Refusal } from '../machine/host.ts'
import type { Machine, MachineTypes } from '../machine/machine.ts'
import { type ShardCodec, type ShardLog, machineLog } from './shard-log.ts'

export interface ShardTypes extends MachineTypes {
  token: number
}

/** What every coordinator needs, whatever it coordinates. */
export interface ShardSurroundings {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly random: Random
  readonly codecs: Codecs
  readonly decompressedMaxBytes: number
  /** Requests that a shard holds at the same time, parked ones included. */
  readonly maxOpenRequestsPerShard: number
  /** A reply waits so long for the replicas in sync to have its records. */
  readonly commitTimeoutMs: number
  /** A shard stopped and resigned: its log is damaged or it broke an invariant. */
  failed(partition: number, error: unknown): void
  /** Whoever waited for a reply could not take it. */
  unexpected(error: unknown): void
}

export interface ShardsOptions<T extends ShardTypes> extends ShardSurroundings {
  readonly machine: Machine<T>
  readonly codec: ShardCodec<T['record']>
  /** Read at every decision, so that a changed setting counts at once. */
  image(): T['image']
  /** `leaderEpoch` is that of the shard's partition. */
  send?(message: T['message'], from: { readonly partition: number; leaderEpoch: number }): void
}

/** What becomes of a question: the shard's reply, or why there is none. */
export type Outcome<Reply> =
  | { readonly errorCode: typeof errors.NONE; readonly reply: Reply }
  | { readonly errorCode: number; readonly reply: null }

type Settle<Reply> = (outcome: Outcome<Reply>) => void

interface Shard<T extends ShardTypes> {
  readonly log: ShardLog
  readonly host: MachineHost<T>
  readonly waiting: Map<number, Settle<T['reply']>>
}

export class Shards<T extends ShardTypes> {
  readonly #options: ShardsOptions<T>
  readonly #shards = new Map<number, Shard<T>>()
  #nextToken = 1

  constructor(options: ShardsOptions<T>) {
    this.#options = options
  }

  /** This broker leads the partition from now on: the shard loads its log. */
  elect(partition: number, log: ShardLog): void {
    this.resign(partition)
    const shard = this.#create(partition, log)
    this.#shards.set(partition, shard)
    shard.host.lead()
  }

  /** This broker leads the partition on in a new epoch. */
  goOn(partition: number): void {
    this.#shards.get(partition)?.host.goOn()
  }

  /** This broker leads the partition no more: whoever waits is answered NOT_COORDINATOR. */
  resign(partition: number): void {
    const shard = this.#shards.get(partition)
    this.#shards.delete(partition)
    shard?.host.resign()
  }

  /** Answers everybody who waits; nothing is served after that. */
  stop(): void {
    for (const partition of this.#shards.keys()) this.resign(partition)
  }

  /** A step of every turn, after the writes: what is committed may leave. */
  committed(): void {
    for (const { host, log } of this.#shards.values()) {
      if (host.isHolding()) host.committed(log.highWatermark())
    }
  }

  /** The partitions that are led here. */
  partitions(): number[] {
    return [...this.#shards.keys()]
  }

  /** `answered` is called once, possibly before this returns. */
  ask(partition: number, input: (token: number) => T['input'], answered: Settle<T['reply']>): void {
    const shard = this.#shards.get(partition)
    if (shard === undefined) return answered(nothing(errors.NOT_COORDINATOR))
    const token = this.#nextToken++
    shard.waiting.set(token, answered)
    shard.host.submit(input(token), token)
  }

  /** A question that each shard answers with a list: all lists in one, or the error of a shard that
   * is still loading. */
  list<Item>(input: (token: number) => T['input'], answered: Settle<Item[]>): void {
    gather<Outcome<T['reply']>>(
      this.partitions().map((partition) => (done) => this.ask(partition, input, done)),
      (outcomes) => {
        const failed = outcomes.find(
          ({ errorCode }) => errorCode !== errors.NONE && errorCode !== errors.NOT_COORDINATOR,
        )
        if (failed !== undefined) return answered(nothing(failed.errorCode))
        const reply = outcomes.flatMap((outcome) => (outcome.reply ?? []) as Item[])
        answered({ errorCode: errors.NONE, reply })
      },
    )
  }

  /** An input without an answer. */
  tell(partition: number, input: T['input']): void {
    this.#shards.get(partition)?.host.submit(input)
  }

  /** For those who only read it. */
  stateOf(partition: number): T['state'] | undefined {
    return this.#shards.get(partition)?.host.state()
  }

  /** An input without an answer, for the shards whose state it concerns. */
  tellAll(input: T['input'], concerns: (state: T['state']) => boolean = () => true): void {
    for (const { host } of this.#shards.values()) if (concerns(host.state())) host.submit(input)
  }

  /** Runs a timer of all shards now. */
  fire(timer: string): void {
    for (const { host } of this.#shards.values()) host.fire(timer)
  }

  #create(partition: number, log: ShardLog): Shard<T> {
    const options = this.#options
    const { clock, deadlines, random, codec, codecs, decompressedMaxBytes } = options
    const waiting = new Map<number, Settle<T['reply']>>()
    function settle(token: number, outcome: Outcome<T['reply']>): void {
      const waiter = waiting.get(token)
      assert(waiter !== undefined, 'a token is settled once')
      waiting.delete(token)
      waiter(outcome)
    }
    const failed = (error: unknown): void => {
      // A load goes on for a while after its shard has resigned, and its log may be closed by then.
      if (this.#shards.get(partition)?.host !== host) return
      this.resign(partition)
      options.failed(partition, error)
    }
    const host = new MachineHost<T>({
      machine: options.machine,
      log: machineLog({ log, codec, clock, codecs, decompressedMaxBytes, failed }),
      clock,
      deadlines,
      random,
      image: () => options.image(),
      answer: (token, reply) => settle(token, { errorCode: errors.NONE, reply }),
      send: (message) => options.send?.(message, { partition, leaderEpoch: log.leaderEpoch() }),
      refuse: (token, why) => settle(token, nothing(REFUSALS[why])),
      broken: failed,
      unexpected: (error) => options.unexpected(error),
      maxOpenRequests: options.maxOpenRequestsPerShard,
      maxHeldMs: options.commitTimeoutMs,
    })
    return { log, host, waiting }
  }
}

const REFUSALS: { readonly [Why in Refusal]: number } = {
  loading: errors.COORDINATOR_LOAD_IN_PROGRESS,
  'not-leader': errors.NOT_COORDINATOR,
  full: errors.COORDINATOR_NOT_AVAILABLE,
  late: errors.COORDINATOR_NOT_AVAILABLE,
}

function nothing(errorCode: number): { readonly errorCode: number; readonly reply: null } {
  return { errorCode, reply: null }
}
