// Opens connections from this broker to other brokers on demand. Each purpose gets its own
// connection, because responses on a connection arrive in order and some of them wait for
// replication.
import type { Clock } from '../../../../base/clock.ts'
import type { Deadlines } from '../../../../base/deadlines.ts'
import type { Read, Shape } from '../../../../protocol/schema/field.ts'
import type { BrokerConfig } from '../../../config/load.ts'
import type { MetadataImage } from '../../controller/image.ts'
import { interBrokerListener } from '../../../config/inter-broker.ts'
import { type BrokerCalls, Link, type LinkCall } from '../../../net/link.ts'
import { BufferPool } from '../../../net/buffer-pool.ts'
import type { Address, Network } from '../../../net/network.ts'
import type { CallResult } from '../../../net/peer.ts'

export interface BrokerLinkDeps {
  readonly nodeId: number
  readonly config: BrokerConfig
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly network: Network
  image(): MetadataImage
  note(line: string): void
}

interface OpenLink {
  readonly link: Link
  readonly address: Address
}

const MAX_RESPONSE_BYTES = 16 * 1024 * 1024
const MAX_IN_FLIGHT = 10_000

export class BrokerLinks implements BrokerCalls {
  readonly #deps: BrokerLinkDeps
  readonly #pool = new BufferPool()
  /** The open connections, keyed by broker ID and purpose. */
  readonly #links = new Map<string, OpenLink>()
  #isStopped = false

  constructor(deps: BrokerLinkDeps) {
    this.#deps = deps
  }

  call<Q extends Shape, R extends Shape>(
    to: { readonly brokerId: number; readonly purpose: string },
    call: LinkCall<Q, R>,
    done: (result: CallResult<Read<R>>) => void,
  ): void {
    if (this.#isStopped) return done(new Error('this broker has stopped'))
    const link = this.#linkTo(to.brokerId, to.purpose)
    if (link === undefined) done(new Error(`no address is known for broker ${to.brokerId}`))
    else link.call(call, done)
  }

  stop(): void {
    this.#isStopped = true
    for (const { link } of this.#links.values()) link.close()
    this.#links.clear()
  }

  #linkTo(brokerId: number, purpose: string): Link | undefined {
    const { config, clock, deadlines, network } = this.#deps
    const listener = interBrokerListener(config)
    const endpoints = this.#deps.image().brokers.get(brokerId)?.endpoints
    const endpoint = endpoints?.get(listener) ?? endpoints?.values().next().value
    if (endpoint === undefined) return undefined
    const address = { host: endpoint.host, port: endpoint.port }
    const key = `${brokerId} ${purpose}`
    const known = this.#links.get(key)
    const isSame = known?.address.host === address.host && known.address.port === address.port
    if (known !== undefined && isSame) return known.link
    known?.link.close()
    const link = new Link({
      network,
      clock,
      deadlines,
      pool: this.#pool,
      address,
      clientId: `broker-${this.#deps.nodeId}-${purpose}`,
      requestTimeoutMs: config.get('request.timeout.ms'),
      maxFrameBytes: MAX_RESPONSE_BYTES,
      maxInFlight: MAX_IN_FLIGHT,
      note: (line) => this.#deps.note(line),
    })
    this.#links.set(key, { link, address })
    return link
  }
}
