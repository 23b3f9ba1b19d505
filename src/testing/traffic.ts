// Everything that a broker under test does with the requests of clients: it remembers them, lets
// some fail, tells readers of a reset, and knows the consumers of groups. The fixture's own
// requests pass unseen.
import type { ArrivedRequest, Interceptor, Intervention } from '../broker/handlers/interceptor.ts'
import type { Socket } from '../net/network.ts'
import { Faults } from './faults.ts'
import { GroupMembers } from './group-members.ts'
import { LateAcknowledgements } from './late-acknowledgements.ts'
import { Readers } from './readers.ts'
import { RequestLog } from './request-log.ts'
import { ShareReaders } from './share-readers.ts'

/** Requests after which a declared topic may not be as it was declared. */
const CHANGE_TOPICS: ReadonlySet<string> = new Set([
  'AlterConfigs',
  'CreatePartitions',
  'DeleteTopics',
  'IncrementalAlterConfigs',
])

const FETCHES: ReadonlySet<string> = new Set(['Fetch', 'ShareFetch'])
/** Some clients finish their last Fetch before they disconnect: kafkajs would wait for 5 s. */
const MOST_WAIT_MS = 100

export class Traffic implements Interceptor {
  readonly faults = new Faults()
  readonly requests = new RequestLog()
  readonly readers = new Readers()
  readonly members = new GroupMembers(this.readers)
  readonly shares = new ShareReaders()
  readonly #late = new LateAcknowledgements()
  /** Topics were deleted, grown or configured. */
  hasChangedTopics = false
  readonly #isInside: (socket: Socket) => boolean

  constructor(isInside: (socket: Socket) => boolean) {
    this.#isInside = isInside
  }

  /** From here on what was read before is of other records. */
  outdate(): void {
    this.readers.outdate()
    this.shares.outdate()
    this.#late.outdate()
  }

  arrived(request: ArrivedRequest): Intervention | null {
    if (CHANGE_TOPICS.has(request.api.name)) this.hasChangedTopics = true
    if (this.#isInside(request.connection.socket)) return null
    const answered = this.requests.add(request)
    const changed = this.readers.look(request) ?? this.#late.look(request)
    const seen = this.members.look(request) ?? this.shares.look(request)
    if (FETCHES.has(request.api.name)) limitWait(request.request as { maxWaitMs: number })
    const fault = this.faults.meet(request)
    return {
      ...fault,
      reply: (reply) => {
        const served = changed === undefined ? reply : changed(reply)
        const sent = fault?.reply === undefined ? served : fault.reply(served)
        seen?.(sent)
        answered(sent)
        return sent
      },
    }
  }
}

function limitWait(fetch: { maxWaitMs: number }): void {
  fetch.maxWaitMs = Math.min(fetch.maxWaitMs, MOST_WAIT_MS)
}
