// Remembers which input record caused each output record of one flush, in case the broker rejects
// it. The producer carries one integer for each record, its tag.
//
// Storing anything else for each record costs several percent of the CPU time, so a tag normally
// encodes the input's offset within a block of consecutive offsets. Only dead letters need the
// input itself, which keeps its Fetch response in memory. Their tags are negative indexes.
import type { HeldResult } from '../processor.ts'
import type { RecordMetadata } from '../record.ts'
import type { UpdateSource } from '../record-cache.ts'
import type { InputRecord } from '../record-queue.ts'

export type OutputSource = UpdateSource & { readonly held?: HeldResult }

/** The offset is -1 for a punctuator or a timer. The partition is always that of the task. */
export interface OutputOrigin extends RecordMetadata {
  /** Null unless the inputs are kept. */
  readonly input: InputRecord | null
  readonly held: HeldResult | undefined
  readonly isDeadLetter: boolean
}

interface Block extends RecordMetadata {
  /** The tag of the record at `offset`. */
  readonly tag: number
}

const BLOCK_OFFSETS = 256

export class Origins {
  readonly #keepsInputs: boolean
  readonly #origins: OutputOrigin[] = []
  readonly #blocks: Block[] = []
  /** The latest block of each input, by partition and topic. */
  readonly #latest: Map<string, Block>[] = []
  #current: Block | undefined

  constructor(keepsInputs: boolean) {
    this.#keepsInputs = keepsInputs
  }

  /** Returns the tag for a result. */
  tagOf(source: OutputSource | null, partition: number): number {
    return this.#keepsInputs
      ? this.#addOrigin(source, partition, false)
      : this.positionTagOf(source, partition)
  }

  tagOfDeadLetter(source: OutputSource, partition: number): number {
    return this.#addOrigin(source, partition, true)
  }

  /** Returns the tag for a record that never becomes a dead letter. */
  positionTagOf(source: OutputSource | null, partition: number): number {
    const topic = source?.topic ?? ''
    const offset = source?.input?.offset ?? -1
    let block = this.#current
    if (block?.partition !== partition || block.topic !== topic || !contains(block, offset))
      block = this.#current = this.#blockFor(topic, partition, offset)
    return (block.tag + offset - block.offset) | 0
  }

  get(tag: number): OutputOrigin {
    if (tag < 0) return this.#origins[-tag - 1]!
    const { topic, partition, offset: first } = this.#blocks[Math.floor(tag / BLOCK_OFFSETS)]!
    const offset = first + (tag % BLOCK_OFFSETS)
    return { topic, partition, offset, input: null, held: undefined, isDeadLetter: false }
  }

  #addOrigin(source: OutputSource | null, partition: number, isDeadLetter: boolean): number {
    const { topic = '', input = null, held } = source ?? {}
    return -this.#origins.push({
      topic,
      partition,
      offset: input?.offset ?? -1,
      input,
      held,
      isDeadLetter,
    })
  }

  #blockFor(topic: string, partition: number, offset: number): Block {
    const latest = (this.#latest[partition] ??= new Map())
    const known = latest.get(topic)
    if (known !== undefined && contains(known, offset)) return known
    const block = { topic, partition, offset, tag: this.#blocks.length * BLOCK_OFFSETS }
    this.#blocks.push(block)
    latest.set(topic, block)
    return block
  }
}

function contains(block: Block, offset: number): boolean {
  return offset >= block.offset && offset < block.offset + BLOCK_OFFSETS
}
