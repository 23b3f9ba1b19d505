// Reports the state of the bridge's connection to its MQTT broker, with the routes that it affects.
import type { Address } from '../../../net/network.ts'
import type { LogCallback } from '../kafka-side.ts'
import { overlap, withoutShare } from '../protocol/topic-filter.ts'
import { type AnyRoute, inputsOf, inboundRoutes, outboundRoutes } from '../routes.ts'
import type { Stalls } from '../stalls.ts'

export interface ConnectionLogOptions {
  readonly address: Address
  readonly clientId: string
  readonly routes: readonly AnyRoute[]
  readonly stalls: Stalls
  readonly log: LogCallback
}

export class ConnectionLog {
  readonly #options: ConnectionLogOptions
  readonly #broker: string
  readonly #inputs: string
  /** A connection that the bridge replaces by itself is no news. */
  #isConnected = false
  #hasWarnedOfExpiry = false

  constructor(options: ConnectionLogOptions) {
    this.#options = options
    this.#broker = `MQTT broker at ${options.address.host}:${options.address.port}`
    this.#inputs = inputsOf(options.routes)
  }

  connected(version: string): void {
    const { stalls, log } = this.#options
    stalls.resolve('connection')
    if (this.#isConnected) return
    this.#isConnected = true
    log('info', `Connected to the ${this.#broker}`, { version })
  }

  /** Without Subscription Identifiers, the copies of a message cannot be recognized. */
  mayGetCopies(subscriptions: readonly string[]): void {
    const filters = subscriptions.map(withoutShare)
    for (const [index, filter] of filters.entries()) {
      const overlapping = filters.slice(index + 1).find((other) => overlap(filter, other))
      if (overlapping === undefined) continue
      this.#options.log(
        'warn',
        'The MQTT broker may deliver messages twice if their MQTT topic matches both of the ' +
          `filters ${filter} and ${overlapping}`,
      )
    }
  }

  unreachable(reason: string): void {
    this.#isConnected = false
    this.#options.stalls.warn(
      'connection',
      reason,
      `Cannot reach the ${this.#broker}, retrying: ${reason}. Check that broker and its address. ` +
        `Meanwhile, ${this.#inputs} are not forwarded`,
    )
  }

  cannotSubscribe(rejection: string): void {
    this.#isConnected = false
    this.#options.stalls.warn(
      'connection',
      rejection,
      `The ${this.#broker} ${rejection}, retrying. Check that broker's limits. Meanwhile, ` +
        `${this.#inputs} may not be forwarded`,
    )
  }

  responding(): void {
    this.#options.stalls.resolve('connection', `The ${this.#broker} is responding again`)
  }

  idConflict(reason: string): void {
    this.#isConnected = false
    const { stalls, clientId } = this.#options
    stalls.warn(
      'client id',
      '',
      `The ${this.#broker} keeps disconnecting the bridge: ${reason}; another client may also be ` +
        `using the client id ${clientId}, and taking ${this.#inputs}. Give each bridge its own ` +
        '--client-id. With a new id, routes with <= publish their topics from the beginning',
    )
  }

  stable(): void {
    this.#options.stalls.resolve(
      'client id',
      `The connection to the ${this.#broker} is stable again`,
    )
  }

  /** Reports a Session Expiry Interval that the broker has imposed. */
  sessionExpires(seconds: number): void {
    const inbound = inboundRoutes(this.#options.routes)
    if (this.#hasWarnedOfExpiry || inbound.length === 0) return
    this.#hasWarnedOfExpiry = true
    const when = seconds === 0 ? 'as soon as' : `${seconds} seconds after`
    this.#options.log(
      'warn',
      `The ${this.#broker} deletes the session ${when} the bridge disconnects. From then until ` +
        `the next connection, ${inputsOf(inbound)} are lost. Raise that broker's limit for the ` +
        'session expiry interval',
    )
  }

  sessionLost(): void {
    const { routes, clientId, log } = this.#options
    const inbound = inboundRoutes(routes)
    const lost =
      inbound.length > 0 ? [`with it ${inputsOf(inbound)} since the last connection`] : []
    const outbound = outboundRoutes(routes)
    const kept = outbound.some(({ retain }) => retain) ? 'retained or queued' : 'queued'
    if (outbound.length > 0) lost.push(`probably ${inputsOf(outbound)} that it had ${kept}`)
    log(
      'warn',
      `The ${this.#broker} has lost the session of ${clientId}, and ${lost.join(', and ')}. ` +
        'Enable persistence on that broker, and let no other client use this client id',
    )
  }
}
