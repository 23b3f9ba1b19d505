// Sends group requests to their handlers, backed by a real coordinator with in-memory logs.
// Requests and responses are encoded and decoded, which checks that every field is valid in its
// version.
import { Deadlines } from '../../../base/deadlines.ts'
import { ParkedRequests } from '../../../src/broker/handlers/dispatch/parked-requests.ts'
import { seededRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { decode, encode } from '../../../protocol/schema/codec.ts'
import type { Api, RequestDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import type { MetadataImage, TopicImage } from '../../../src/broker/controller/image.ts'
import { GroupCoordinatorService } from '../../../src/broker/coordinator/group-coordinator-service.ts'
import type { Handler } from '../../../src/broker/handlers/dispatch/handler.ts'
import { handlers } from '../../../src/broker/handlers/index.ts'
import { MemoryShardLog } from '../coordinator/group/memory-shard-log.ts'
import { type Changes, NO_TOPICS, settingsWith } from '../coordinator/group/shard-harness.ts'
import { ManualClock } from '../machine/manual-clock.ts'

export const ORDERS_ID = 'b3JkZXJzLXRvcGljLWlkMQ'
const SHARDS = 3
const FEATURES = new Map([['group.version', 1]])

export class GroupHarness {
  readonly clock = new ManualClock()
  /** The client software that the connection has named in ApiVersions. */
  software = { softwareName: 'unknown', softwareVersion: 'unknown' }
  readonly #deadlines = new Deadlines(this.clock)
  readonly coordinator: GroupCoordinatorService
  readonly #image: Pick<MetadataImage, 'topicsByName' | 'topicsById'>

  /** The cluster has one topic, `orders`, with two partitions. */
  constructor(changes: Changes = {}, elected = true) {
    const settings = settingsWith(changes)
    this.coordinator = new GroupCoordinatorService({
      clock: this.clock,
      deadlines: this.#deadlines,
      random: seededRandom(1),
      codecs: new Codecs(),
      decompressedMaxBytes: 1 << 20,
      settings: () => settings,
      cluster: () => ({ ...NO_TOPICS, ...this.#image }),
      partitionCount: () => SHARDS,
      maxOpenRequestsPerShard: 100,
      commitTimeoutMs: 5000,
      unexpected: (error) => {
        throw error
      },
      failed: (_, error) => {
        throw error
      },
    })
    if (elected) for (let p = 0; p < SHARDS; p++) this.coordinator.elect(p, new MemoryShardLog())
    const partitions = [0, 1].map(
      (index) => ({ index, replicas: [1] }) as unknown as TopicImage['partitions'][number],
    )
    const orders: TopicImage = { name: 'orders', id: ORDERS_ID, partitions }
    this.#image = {
      topicsByName: new Map([['orders', orders]]),
      topicsById: new Map([[ORDERS_ID, orders]]),
    }
  }

  /**
   * Sends a request. `onResponse` is called with the response, possibly before this method returns.
   */
  sendRequest<A extends Api>(
    handler: Handler,
    api: A,
    query: { version: number; request: RequestDraft<A>; clientId?: string | null },
    onResponse: (response: ResponseOf<A>) => void,
  ): void {
    const { version, request, clientId = 'app' } = query
    const finish = (response: unknown): void => {
      const bytes = encode(api.response, version, response as never)
      onResponse(decode(api.response, version, bytes))
    }
    const later = { respond: finish, skip() {}, close() {}, onAbandoned() {} }
    const context = {
      node: {
        parked: new ParkedRequests({ clock: this.clock, deadlines: this.#deadlines }),
        clock: this.clock,
        deadlines: this.#deadlines,
        groups: this.coordinator,
        releaseCap: null,
        metadata: { image: () => ({ ...this.#image, features: FEATURES }) },
      },
      version,
      clientId,
      permissions: null,
      connection: { id: 1, ...this.software, socket: { remote: { host: '::1', port: 1 } } },
      defer: () => later,
    }
    const body = decode(api.request, version, encode(api.request, version, request as never))
    const result = handler.serve(context as never, body)
    if (result !== later) finish(result)
  }

  /** Sends a request and returns its response. Throws if the response is not immediate. */
  now<A extends Api>(
    handler: Handler,
    api: A,
    version: number,
    ...[request, clientId]: [request: RequestDraft<A>, clientId?: string | null]
  ): ResponseOf<A> {
    let response: ResponseOf<A> | undefined
    const query = clientId === undefined ? { version, request } : { version, request, clientId }
    this.sendRequest(handler, api, query, (given) => (response = given))
    if (response === undefined) throw new Error(`${api.name} was not answered at once`)
    return response
  }
}

export function versionsOf(served: Handler | Api, from?: number): number[] {
  const { min, max } = 'serve' in served ? served : handlers.find(({ api }) => api === served)!
  const first = from ?? min
  return Array.from({ length: max - first + 1 }, (_, i) => first + i)
}
