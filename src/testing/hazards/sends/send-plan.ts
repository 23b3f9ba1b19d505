// The part of 'failed-send' that all clusters of a chaos run share. The calm round records each
// output. A later execution rejects one write to one output, and records it in the same way.
import { maskedTopic } from '../../records/masking.ts'
import type { HazardRule } from '../hazard.ts'
import type { HeldRange } from '../held-records.ts'
import type { Output } from './output-finder.ts'
import type { SendRecording, TopicPair } from './send-recording.ts'

export const MAX_OUTPUTS = 50
/** Parallel workers may reach an output in another test first, so several tests are recorded. */
const MAX_RECORDINGS_PER_OUTPUT = 4

export interface SendSetup {
  /** In the calm round: the rules whose outputs to record, without rejecting any. */
  readonly observed?: readonly HazardRule[]
  /** The output to reject (default: the first). */
  readonly target?: TopicPair & {
    readonly index: number
    /** The topics of all outputs in the calm round. Any other topic has a random name. */
    readonly knownTopics: readonly string[]
  }
}

export class SendPlan {
  readonly setup: SendSetup
  readonly recordings: SendRecording[] = []
  /** The outputs in the order of their first write. */
  readonly #pairs: TopicPair[] = []

  constructor(setup: SendSetup) {
    this.setup = setup
  }

  /** Whether this execution has rejected its write. */
  get isDone(): boolean {
    return this.setup.observed === undefined && this.recordings.length > 0
  }

  /** Returns the write's input and the index of its output, if the write should be recorded. */
  choose({ write, inputs }: Output): { input: HeldRange; index: number } | undefined {
    const { observed, target } = this.setup
    const output = maskedTopic(write.topic)
    const inputOf = (pair: TopicPair): HeldRange | undefined =>
      pair.output === output
        ? inputs.find(({ topic }) => maskedTopic(topic) === pair.input)
        : undefined
    let index = this.#pairs.findIndex(inputOf)
    // One output beyond the limit shows that the list is incomplete.
    if (index === -1 && this.#pairs.length <= MAX_OUTPUTS) {
      index = this.#pairs.push({ input: maskedTopic(inputs[0]!.topic), output }) - 1
    }
    const pair = this.#pairs[index]
    if (pair === undefined || this.isDone) return undefined
    const chosen = { input: inputOf(pair)!, index }
    if (observed !== undefined) {
      const { length } = this.recordings.filter((one) => one.index === index)
      return length < MAX_RECORDINGS_PER_OUTPUT ? chosen : undefined
    }
    if (target === undefined) return chosen
    const input = inputOf(target)
    if (input !== undefined) return { input, index }
    // Masking misses random letters, so such an output is recognized by its position.
    const isRenamed = (['input', 'output'] as const).every(
      (side) => pair[side] === target[side] || !target.knownTopics.includes(pair[side]),
    )
    return isRenamed && index === target.index ? chosen : undefined
  }
}
