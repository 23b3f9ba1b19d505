// Finds the coordinator of a group, transactional id or share partition, and sends requests to it.
import { Backoff } from '../../../base/retry.ts'
import { FindCoordinator } from '../../../protocol/api/10-find-coordinator.ts'
import { COORDINATOR_TYPE } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { Client } from '../client.ts'
import { KafkaError } from '../errors.ts'
import { isTemporary, temporaryErrorIn } from '../temporary-errors.ts'

/** The first version of FindCoordinator that accepts a list of keys. */
const FIRST_BATCHED_VERSION = 4

/** Errors that mean the coordinator has moved, is unavailable or is still loading its partition. */
export const COORDINATOR_ERRORS: ReadonlySet<number> = new Set([
  errors.COORDINATOR_LOAD_IN_PROGRESS,
  errors.COORDINATOR_NOT_AVAILABLE,
  errors.NOT_COORDINATOR,
])

export type CoordinatorKind = keyof typeof COORDINATOR_TYPE

export interface CoordinatorOptions {
  /** How long each call keeps retrying, in milliseconds. Default: the client's request timeout. */
  readonly patienceMs?: number
}

export interface CoordinatorRequest<Response> {
  /** Sends the request to the given broker. It is called again for each attempt. */
  readonly send: (to: number) => Promise<Response>
  /** Returns the code that decides about a retry. Default: the first temporary one. */
  readonly errorOf?: (response: Response) => number | undefined
  /**
   * Additional error codes to retry, such as CONCURRENT_TRANSACTIONS. Temporary errors are always
   * retried.
   */
  readonly retries?: readonly number[]
}

/**
 * Sends requests to the coordinator of a group, transactional id or share partition. The
 * coordinator's node id is cached between requests.
 */
export class Coordinator {
  readonly #client: Client
  readonly #kind: CoordinatorKind
  readonly #key: string
  readonly #options: CoordinatorOptions
  #nodeId: number | undefined

  constructor(
    client: Client,
    kind: CoordinatorKind,
    key: string,
    options: CoordinatorOptions = {},
  ) {
    this.#client = client
    this.#kind = kind
    this.#key = key
    this.#options = options
  }

  /**
   * Returns the coordinator's node id, retrying while no coordinator is available. Rejects with
   * KafkaError, PeerError or ClientError.
   */
  find(): Promise<number> {
    return this.#find(this.#backoff())
  }

  /** Clears the cached coordinator, so that the next request looks it up again. */
  invalidate(): void {
    this.#nodeId = undefined
  }

  /**
   * Sends a request to the coordinator and retries it after a temporary error
   * or a lost connection. The request must therefore be safe to repeat. When `patienceMs` has
   * elapsed, returns the last response or throws the last error. The caller must check the response
   * for other error codes.
   */
  async request<Response>({
    send,
    errorOf = temporaryErrorIn,
    retries = [],
  }: CoordinatorRequest<Response>): Promise<Response> {
    const backoff = this.#backoff()
    for (;;) {
      const to = await this.#find(backoff)
      try {
        const response = await send(to)
        const code = errorOf(response) ?? errors.NONE
        if (COORDINATOR_ERRORS.has(code)) this.invalidate()
        if (!isTemporary(code) && !retries.includes(code)) return response
        if (!(await backoff.wait(new KafkaError(code, 'A request failed')))) return response
      } catch (error) {
        this.invalidate()
        if (!this.#client.isTransient(error) || !(await backoff.wait(error))) throw error
      }
    }
  }

  async #find(backoff: Backoff): Promise<number> {
    for (;;) {
      try {
        return this.#nodeId ?? (this.#nodeId = await this.#lookUp())
      } catch (error) {
        if (!this.#client.isTransient(error) || !(await backoff.wait(error))) throw error
      }
    }
  }

  async #lookUp(): Promise<number> {
    const key = this.#key
    const keyType = COORDINATOR_TYPE[this.#kind]
    const link = await this.#client.link()
    const takesMany = (link.version(FindCoordinator) ?? 0) >= FIRST_BATCHED_VERSION
    const draft = takesMany ? { keyType, coordinatorKeys: [key] } : { keyType, key }
    const response = await link.call({ api: FindCoordinator, draft })
    const { errorCode, nodeId, host, port } = response.coordinators[0] ?? response
    if (errorCode === errors.NONE) {
      this.#client.updateAddress(nodeId, { host, port })
      return nodeId
    }
    const what =
      this.#kind === 'group'
        ? `Failed to find the coordinator of group ${key}`
        : `Failed to find the ${this.#kind} coordinator for ${key}`
    throw new KafkaError(errorCode, what)
  }

  #backoff(): Backoff {
    const { patienceMs = this.#client.requestTimeoutMs } = this.#options
    return new Backoff(this.#client.clock, { ...this.#client.outageReport, timeoutMs: patienceMs })
  }
}

/**
 * Returns the node id of the group's coordinator, retrying while none is available. Rejects with
 * KafkaError, PeerError or ClientError.
 */
export function coordinatorOf(client: Client, groupId: string): Promise<number> {
  return new Coordinator(client, 'group', groupId).find()
}

/** Sends one request to a group's coordinator. See `Coordinator.request` for the retry rules. */
export function sendToGroupCoordinator<Response>(
  client: Client,
  groupId: string,
  query: CoordinatorRequest<Response>,
): Promise<Response> {
  return new Coordinator(client, 'group', groupId).request(query)
}
