// Request and response over the IPC channel between a parent and a child process. The console
// queries the broker that started it, and the cluster launcher queries its nodes.
import type { Query, Reports } from '../../telemetry/report.ts'

interface IpcRequest {
  readonly queryId: number
  readonly query: Query
}

interface IpcResponse {
  readonly respondsTo: number
  readonly result: unknown
}

export type Report = Reports[keyof Reports]

/** Returns one report from each node that responds. */
export type QueryNodes = (query: Query) => Promise<readonly Report[]>

/** A timeout is needed, because a paused node never responds. */
const TIMEOUT_MS = 3000

export class IpcClient {
  readonly #send: (message: object) => void
  readonly #pendingQueries = new Map<number, (response: unknown) => void>()
  #nextId = 0

  constructor(send: (message: object) => void) {
    this.#send = send
  }

  /** Sends a query. Resolves with the response, or with undefined on timeout. */
  query(query: Query): Promise<unknown> {
    const id = this.#nextId++
    return new Promise((resolve) => {
      const late = setTimeout(() => settle(undefined), TIMEOUT_MS)
      const settle = (response: unknown): void => {
        clearTimeout(late)
        this.#pendingQueries.delete(id)
        resolve(response)
      }
      this.#pendingQueries.set(id, settle)
      const message: IpcRequest = { queryId: id, query }
      this.#send(message)
    })
  }

  /** Call this for every incoming message. Messages that are not responses are ignored. */
  onMessage(message: unknown): void {
    if (typeof message !== 'object' || message === null || !('respondsTo' in message)) return
    const { respondsTo, result } = message as IpcResponse
    this.#pendingQueries.get(respondsTo)?.(result)
  }
}

/** Responds to `message` if it is a query, and ignores it otherwise. */
export async function responseTo(
  message: unknown,
  handle: (query: Query) => Promise<unknown>,
  send: (message: object) => void,
): Promise<void> {
  if (typeof message !== 'object' || message === null || !('queryId' in message)) return
  const { queryId, query } = message as IpcRequest
  // A failed query must not crash the broker.
  const result = await handle(query).catch(() => undefined)
  const response: IpcResponse = { respondsTo: queryId, result }
  send(response)
}
