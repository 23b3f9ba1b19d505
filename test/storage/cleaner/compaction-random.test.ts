// Generates random histories of keys, tombstones, producers and transactions, and compacts them
// repeatedly with small offset maps and segments. The result is compared with a model of the
// compaction rules.
import { expect, test } from 'vitest'
import { randomBelow, type Random, seededRandom } from '../../../base/random.ts'
import { KeyHash } from '../../../storage/cleaner/key-hash.ts'
import { OffsetMap } from '../../../storage/cleaner/offset-map.ts'
import { seedsOf } from '../../support/seeds.ts'
import { NOW } from '../log/log-kit.ts'
import { bases, CleanerKit, DAY, lines, type Pair, SECRET } from './cleaner-kit.ts'
import { CompactionModel, type ModelBatch } from './compaction-model.ts'

const RUNS = 60
const STEPS = 80
const FOREVER = 1e15

class Run {
  readonly random: Random
  readonly kit: CleanerKit
  readonly model = new CompactionModel()
  readonly sequences = new Map<number, number>()
  /** Open transactions by producer. */
  readonly open = new Map<number, number>()
  txns = 0
  firstDirty = 0

  constructor(seed: number) {
    this.random = seededRandom(seed)
    this.kit = new CleanerKit({ segmentBytes: [300, 900, 1 << 20][randomBelow(this.random, 3)]! })
    this.reopen()
  }

  step(): string {
    const dice = randomBelow(this.random, 100)
    if (dice < 55) return this.put()
    if (dice < 70) return this.finish()
    if (dice < 78) return this.seal()
    if (dice < 83) return this.wait()
    if (dice < 85) return this.reopen()
    return this.clean()
  }

  put(): string {
    const { random, kit } = this
    const pairs = Array.from({ length: 1 + randomBelow(random, 4) }, () => this.pair())
    const kind = randomBelow(random, 5)
    const producerId = kind < 2 ? undefined : 10 + randomBelow(random, 2) + (kind === 2 ? 0 : 10)
    if (producerId === undefined) return this.note(kit.put(pairs), pairs)
    const baseSequence = this.sequences.get(producerId) ?? 0
    this.sequences.set(producerId, baseSequence + pairs.length)
    const transactional = producerId >= 20
    if (transactional && !this.open.has(producerId)) this.open.set(producerId, this.txns++)
    const codec = randomBelow(random, 3) === 0 ? 3 : 0
    const fields = { producerId, producerEpoch: 0, baseSequence, transactional, codec }
    const txn = this.open.get(producerId)
    const base = kit.put(pairs, fields)
    return this.note(base, pairs, txn === undefined ? { producerId } : { producerId, txn })
  }

  pair(): Pair {
    const { random } = this
    const key = randomBelow(random, 20) === 0 ? null : `k${randomBelow(random, 7)}`
    return [key, randomBelow(random, 5) === 0 ? null : `${randomBelow(random, 1000)}`]
  }

  note(base: number, pairs: readonly Pair[], more: Partial<ModelBatch> = {}): string {
    const records = pairs.map(([key, value], i) => ({ offset: base + i, key, value }))
    this.model.add({ base, last: base + pairs.length - 1, records, ...more })
    return 'put'
  }

  finish(): string {
    const producerIds = [...this.open.keys()]
    if (producerIds.length === 0) return 'nothing to finish'
    const producerId = producerIds[randomBelow(this.random, producerIds.length)]!
    const how = randomBelow(this.random, 2) === 0 ? 'commit' : 'abort'
    const txn = this.open.get(producerId)!
    this.open.delete(producerId)
    const base = this.kit.finish(producerId, how)
    this.model.finish(txn, how)
    const records = [{ offset: base, key: null, value: how }]
    this.model.add({ base, last: base, producerId, txn, isMarker: true, records })
    return how
  }

  seal(): string {
    this.kit.seal()
    return 'seal'
  }

  wait(): string {
    this.kit.clock.advance(DAY / (1 + randomBelow(this.random, 3)))
    return 'wait'
  }

  reopen(): string {
    const { kit, random } = this
    expect(kit.log.close()).toBeUndefined()
    const cleanShutdown = randomBelow(random, 2) === 0
    const recoveryPoint = randomBelow(random, this.model.end + 1)
    kit.open({
      cleanShutdown,
      recoveryPoint,
      cleanedOffset: this.firstDirty,
      producerIdExpirationMs: FOREVER,
    })
    kit.log.producers.onHighWatermark(kit.log.writtenEndOffset)
    return 'reopen'
  }

  clean(): string {
    const { kit, model, random } = this
    const limit = model.limit(bases(kit.log))
    const { firstDirtyOffset, upTo, dirtyBytes } = kit.cleanable()
    expect(firstDirtyOffset).toBe(Math.min(this.firstDirty, bases(kit.log).at(-1)!))
    if (dirtyBytes === 0) return 'nothing to clean'
    expect(upTo).toBe(limit)
    const limits = {
      mapBytes: 24 * (3 + randomBelow(random, 12)),
      mapLoadFactor: 0.9,
      bufferBytes: 100 + randomBelow(random, 1000),
      maxDecompressedBytes: 1e6,
    }
    const size = { bytes: limits.mapBytes, loadFactor: limits.mapLoadFactor }
    const { capacity } = new OffsetMap(new KeyHash(SECRET), size, upTo - firstDirtyOffset)
    const cleaning = {
      firstDirty: firstDirtyOffset,
      bases: bases(kit.log),
      capacity,
      now: kit.clock.now(),
      deleteRetentionMs: kit.deleteRetentionMs,
    }
    this.firstDirty = model.clean(cleaning)
    expect(kit.clean({ limits }).endOffset).toBe(this.firstDirty)
    expect(kit.log.cleaned.upTo).toBe(this.firstDirty)
    return 'clean'
  }
}

test.each(seedsOf(1, RUNS, 3))(
  `seed %i: ${STEPS} random operations agree with the model`,
  (seed) => {
    const run = new Run(seed)
    const steps: string[] = []
    try {
      while (steps.length < STEPS) {
        steps.push('…')
        steps[steps.length - 1] = run.step()
        expect(lines(run.kit.log)).toEqual(run.model.lines(NOW))
        expect(run.kit.log.logEndOffset).toBe(run.model.end)
      }
    } catch (error) {
      const last = steps.slice(-12).join(', ')
      throw new Error(`seed ${seed}, step ${steps.length} (${last}): ${String(error)}`, {
        cause: error,
      })
    }
  },
)
