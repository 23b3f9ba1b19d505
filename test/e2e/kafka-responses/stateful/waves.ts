// Plays many sequences concurrently. A restart costs as much as thousands of steps, so all
// sequences of a wave pause at their restart step and share one.
import { TOPIC_PREFIX } from '../normalise.ts'
import type { Pair } from '../pair.ts'
import { Broker } from './broker.ts'
import { Playback } from './playback.ts'
import type { Sequence } from './sequence.ts'
import { Session } from './session.ts'

export class Waves {
  restarts = 0
  /** The sequences of the current wave. */
  playing: readonly Playback[] = []
  readonly #pair: Pair
  readonly #brokers: readonly [Broker, Broker]
  #played = 0

  constructor(pair: Pair) {
    this.#pair = pair
    this.#brokers = [new Broker(pair.sides[0], pair), new Broker(pair.sides[1], pair)]
  }

  async play(sequences: readonly Sequence[]): Promise<readonly Playback[]> {
    const [reference, tested] = this.#brokers
    const ready = () => Promise.all([reference.ready(), tested.ready()])
    this.playing = sequences.map((sequence) => {
      const prefix = `${TOPIC_PREFIX}${(++this.#played).toString(36)}-`
      return new Playback(sequence, [new Session(reference, prefix), new Session(tested, prefix)])
    })
    await ready()
    await Promise.all(this.playing.map((playback) => playback.start()))
    if (this.playing.some((playback) => playback.awaitsRestart)) {
      await this.#pair.restart()
      await ready()
      this.restarts++
    }
    await Promise.all(this.playing.map((playback) => playback.finish()))
    return this.playing
  }
}
