// The sockets of kafkajs, and the order in which it tries the bootstrap servers. Left to itself it
// begins each new producer at the first server and stays there if that one stands still, loses
// track of connections while brokers fail, and cannot be stopped while it tries again.
import type { ISocketFactoryArgs, RetryOptions } from 'kafkajs'
import type { Clock } from '../../../base/clock.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { type LibrarySocket, librarySocket } from '../../net/library-socket.ts'

/** The default of socket.connection.setup.timeout.ms in Java's clients. */
const VERSIONS_MS = 10_000
const RETRIES = 30
/** Behind the length of a request. */
const API_KEY_AT = 4

export class Sockets {
  readonly #clock: Clock
  /** As 'host:port'; the next to be tried comes first. */
  #bootstrap: readonly string[]
  readonly #open = new Set<LibrarySocket>()
  #isCut = false

  constructor(bootstrap: readonly string[], clock: Clock) {
    this.#bootstrap = bootstrap
    this.#clock = clock
  }

  get isCut(): boolean {
    return this.#isCut
  }

  /** The bootstrap servers, led by the last one that has told its versions. */
  bootstrap(): readonly string[] {
    return this.#bootstrap
  }

  /** The bootstrap server to try. Unless it answers, the others come before it the next time. */
  nextServer(): string {
    const [first, ...others] = this.#bootstrap
    this.#bootstrap = [...others, first!]
    return first!
  }

  /** How kafkajs tries again. A consumer takes these anew, or falls back to pauses of half a
   * minute. kafkajs copies the options, but compares `retries` at each attempt: so a cut ends the
   * attempts under way, whose timers would keep the process alive. */
  retry(): RetryOptions {
    const retries = { valueOf: () => (this.#isCut ? 0 : RETRIES) } as number
    return { initialRetryTime: 100, maxRetryTime: 1000, retries }
  }

  connect({ host, port, ssl, onConnect }: ISocketFactoryArgs): LibrarySocket {
    if (this.#isCut) throw closed()
    const socket = librarySocket({ host, port }, ssl, onConnect)
    this.#open.add(socket)
    socket.once('close', () => this.#open.delete(socket))
    const write = socket.write.bind(socket)
    socket.write = (request: Buffer): boolean => {
      socket.write = write
      // Another first request may take long for a reason: JoinGroup waits for the other members.
      if (request.readInt16BE(API_KEY_AT) === ApiVersions.key) {
        this.#awaitVersions(socket, `${host}:${port}`)
      }
      return write(request)
    }
    return socket
  }

  /** Ends all connections and refuses new ones. Requests without a reply fail. */
  cut(): void {
    this.#isCut = true
    // Without an error kafkajs does not notice it.
    for (const socket of this.#open) socket.destroy(closed())
  }

  /** kafkajs takes the next server after a failed connection, but not after a timeout. */
  #awaitVersions(socket: LibrarySocket, server: string): void {
    const alarm = this.#clock.at(this.#clock.monotonic() + VERSIONS_MS, () => {
      socket.destroy(new Error(`${server} did not answer within ${VERSIONS_MS} ms`))
    })
    socket.once('close', () => alarm.cancel())
    socket.once('data', () => {
      alarm.cancel()
      if (!this.#bootstrap.includes(server)) return
      this.#bootstrap = [server, ...this.#bootstrap.filter((other) => other !== server)]
    })
  }
}

function closed(): Error {
  return new Error('the application is closed')
}
