// Makes the clients' requests wait while a reset changes the cluster. No client then sees half of a
// seed, receives a record that is about to be removed, or auto-creates a topic that is being
// recreated.
import { apis } from '../../../protocol/api/index.ts'
import { isNodeClient } from '../../telemetry/own-clients.ts'

export class RequestGate {
  /** Whether nodes of the cluster run in other processes. A reset needs their requests. */
  #hasOtherNodes = false
  /** A connection starts one request at a time, so it has at most one entry. */
  #waiting: (() => void)[] | undefined

  /** Heartbeats never wait, so that a large seed does not end the members' sessions. */
  waitingList(clientId: string | null, apiKey: number): (() => void)[] | undefined {
    if (this.#waiting === undefined || (this.#hasOtherNodes && isNodeClient(clientId)))
      return undefined
    const isHeartbeat = apis.find(({ key }) => key === apiKey)?.name.endsWith('Heartbeat')
    return isHeartbeat ? undefined : this.#waiting
  }

  async whileClosed<Result>(run: () => Promise<Result>, hasOtherNodes: boolean): Promise<Result> {
    this.#hasOtherNodes = hasOtherNodes
    const waiting: (() => void)[] = (this.#waiting = [])
    try {
      return await run()
    } finally {
      this.#waiting = undefined
      for (const start of waiting) start()
    }
  }
}
