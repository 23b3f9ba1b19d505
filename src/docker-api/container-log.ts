// The output of a container, which clients poll or follow to learn when the container is ready.
import type { Clock } from '../../base/clock.ts'

/** When the log is this long, its older half is dropped. */
const MAX_LINES = 10_000

export interface LogLine {
  readonly at: number
  /** The text, with its line break. */
  readonly text: string
}

export interface LogFollower {
  line(line: LogLine): void
  end(): void
}

export class ContainerLog {
  readonly #clock: Clock
  readonly #followers = new Set<LogFollower>()
  #lines: LogLine[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get lines(): readonly LogLine[] {
    return this.#lines
  }

  write(text: string): void {
    if (this.#lines.length >= MAX_LINES) this.#lines = this.#lines.slice(MAX_LINES / 2)
    const line = { at: this.#clock.now(), text: `${text.trimEnd()}\n` }
    this.#lines.push(line)
    for (const follower of this.#followers) follower.line(line)
  }

  /** Reports new lines until `end` is called. Returns a function that stops following. */
  follow(follower: LogFollower): () => void {
    this.#followers.add(follower)
    return () => void this.#followers.delete(follower)
  }

  end(): void {
    for (const follower of this.#followers) follower.end()
    this.#followers.clear()
  }
}
