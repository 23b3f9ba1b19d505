// Logs warnings about problems that clients run into, such as an address that they may be unable to
// reach or a deleted topic that is recreated. A recreated topic is reported once per deletion.
// Other warnings are logged once and their number is limited, so that clients cannot fill the log
// or the memory.
import type { Clock } from '../../../../base/clock.ts'
import type { EndpointImage } from '../../controller/image.ts'
import type { Connection } from '../../../net/connection.ts'

const RECENT_MS = 5000
const MAX_REMEMBERED = 1000

export class Notices {
  readonly #clock: Clock
  readonly #warn: (line: string) => void
  readonly #logged = new Set<string>()
  /** The monotonic time of each topic's deletion, by topic name, oldest first. */
  readonly #deletedAt = new Map<string, number>()

  constructor(clock: Clock, warn: (line: string) => void) {
    this.#clock = clock
    this.#warn = warn
  }

  /** Logs the line unless it was logged before or MAX_REMEMBERED lines have been logged. */
  logOnce(line: string): void {
    if (this.#logged.has(line) || this.#logged.size >= MAX_REMEMBERED) return
    this.#logged.add(line)
    this.#warn(line)
  }

  /**
   * Warns that a client was given the address that its connection arrived at, rather than the
   * registered one. The client may be unable to reach it.
   */
  warnOfAdvertisedAddress({ socket }: Connection, advertised: EndpointImage): void {
    this.logOnce(
      `advertising ${socket.local.host}:${advertised.port} to client ${socket.remote.host}, ` +
        'because its connection arrived at that address. Set advertised.listeners if the ' +
        'client cannot reach it.',
    )
  }

  topicDeleted(topic: string): void {
    this.#deletedAt.delete(topic)
    this.#deletedAt.set(topic, this.#clock.monotonic())
    if (this.#deletedAt.size <= MAX_REMEMBERED) return
    const [oldest] = this.#deletedAt.keys()
    this.#deletedAt.delete(oldest!)
  }

  forgetDeletedTopics(): void {
    this.#deletedAt.clear()
  }

  /** Warns if a Metadata request recreates a topic that was just deleted, which surprises users. */
  warnIfRecreated(topic: string, clientId: string | null): void {
    const at = this.#deletedAt.get(topic)
    this.#deletedAt.delete(topic)
    const since = at === undefined ? Infinity : this.#clock.monotonic() - at
    if (since > RECENT_MS) return
    this.#warn(
      `recreating topic ${topic}, which was deleted ${Math.round(since)} ms ago, because ` +
        `client ${clientId ?? '(no client id)'} requested its metadata. Stop that client ` +
        'before you delete its topics.',
    )
  }
}
