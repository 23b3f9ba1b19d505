// The interface between HazardRunner and the hazards, and the context that each hazard gets.
import { Selection } from '../../addons/mirror/selection.ts'
import type { FixtureControls } from '../../broker/lifecycle/fixture-hooks.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import type { ConsumerPositions } from '../clients/consumer-positions.ts'
import type { GroupMembers } from '../clients/group-members.ts'
import type { HazardLog, OpenEvent } from './hazard-log.ts'
import type { HazardOptions, HazardSkip } from './hazard.ts'
import type { PartitionRead } from './partition-read.ts'
import type { PartitionWrite } from './partition-write.ts'
import { SparedReaders } from './spared-readers.ts'
import type { StartOffsets } from './start-offsets.ts'
import type { TestProgress } from './test-starts.ts'
import { topicSelection } from './topic-selection.ts'

/** How long a hazard waits for each reaction of a client. */
export const REACTION_TIMEOUT_MS = 6000
/**
 * The size limit for each set of groups, clients or partitions that a hazard tracks between two
 * resets.
 */
export const MAX_TRACKED = 10_000

export type ResponseChange = (response: unknown) => unknown

/** The state of one hazard on one cluster, until the next reset. */
export interface Behavior {
  /** Called before a request other than Produce, Fetch and ShareFetch is handled. */
  request?(arrived: ArrivedRequest): ResponseChange | undefined
  /** Returns how long to delay the response to such a request, after its change has run. */
  delayMs?(arrived: ArrivedRequest): number
  /**
   * Called before a Produce request is handled, for each of its partitions that the broker leads.
   */
  write?(write: PartitionWrite): void
  /** Called for each response to a consumer. In a fetch session, it may have no partitions. */
  fetched?(arrived: ArrivedRequest): void
  /** Called for each partition in a response to a consumer, before all filters. */
  preview?(read: PartitionRead): void
  /** Called for each partition in a response to a consumer. It may change the records. */
  filter?(read: PartitionRead): void
  /** Called for each partition in a response to a consumer, after all filters. */
  served?(read: PartitionRead): void
  /** Returns the monotonic time after which the hazard no longer delays any client. */
  runningUntil?(): number
  /**
   * Called when a reset begins. The reset then waits until the time that `runningUntil` returns.
   */
  end?(): void
  /**
   * Called when a test removes the hazard, which must then neither fire nor hold records back. If
   * it is still running, it keeps receiving the other calls, so that a reset can wait for it.
   */
  turnOff?(): void
}

/** The parts of the cluster that hazards use. */
export interface ClusterView {
  readonly members: GroupMembers
  readonly readers: ConsumerPositions
  readonly starts: StartOffsets
  /** Returns the brokers' monotonic time. */
  now(): number
  /** Returns the real time in milliseconds since the epoch, which a test cannot advance. */
  realTime(): number
  /** Returns undefined outside a chaos run, and if no test runner has reported. */
  tests(): TestProgress | undefined
  broker(nodeId: number): FixtureControls
  /** Whether a reset has begun, during which hazards must not fire. */
  isEnding(): boolean
  fired(event: OpenEvent): void
}

export class HazardContext {
  readonly cluster: ClusterView
  readonly options: HazardOptions
  readonly selectsTopic: (topic: string) => boolean
  readonly #log: HazardLog
  readonly #unspared: Selection
  readonly #sparedReaders: SparedReaders

  constructor(log: HazardLog, cluster: ClusterView) {
    this.cluster = cluster
    this.options = log.options
    this.selectsTopic = topicSelection(log.options)
    this.#log = log
    this.#unspared = new Selection([], log.options.spare)
    this.#sparedReaders = new SparedReaders(log.options)
  }

  selectsGroup(group: string): boolean {
    return (this.options.group ?? group) === group && !this.#sparesGroup(group)
  }

  #sparesGroup(group: string): boolean {
    return this.#sparedReaders.hasGroup(group, this.cluster.members.topicsOf(group))
  }

  sparesClient({ clientId, isInside }: Pick<PartitionRead, 'clientId' | 'isInside'>): boolean {
    return isInside || !this.#unspared.has(clientId)
  }

  selectsClient(client: Pick<PartitionRead, 'clientId' | 'isInside'>): boolean {
    const { clientId = client.clientId } = this.options
    return clientId === client.clientId && !this.sparesClient(client)
  }

  /** Whether the options select the consumer. The topic is not checked. */
  selectsReader(read: PartitionRead): boolean {
    const { group } = this.options
    if (this.#sparedReaders.hasTopic(read.topic)) return false
    if (this.cluster.members.groupsOf(read).some((one) => this.#sparesGroup(one))) return false
    return this.selectsClient(read) && (group === undefined || read.groups.includes(group))
  }

  /**
   * Returns the `group` field for an event: the configured group, or else the reader's only
   * possible group. The field is omitted if the group is unknown, or if several groups share the
   * client ID.
   */
  groupOf({ groups }: PartitionRead): { readonly group?: string } {
    const group = this.options.group ?? (groups.length === 1 ? groups[0] : undefined)
    return group === undefined ? {} : { group }
  }

  /** Records an event, and returns it for later updates. */
  fire(facts: Omit<OpenEvent, 'kind' | 'time'>): OpenEvent {
    const event = { kind: this.#log.kind, time: this.cluster.realTime(), ...facts }
    this.#log.add(event)
    this.cluster.fired(event)
    return event
  }

  addReceived(count: number): void {
    this.#log.received += count
  }

  /** Records a skip. Returns a function that takes it back. */
  skip(skip: HazardSkip): () => void {
    return this.#log.skip(skip)
  }

  /** Returns whether a hazard may track one more client, and records a skip if not. */
  hasRoom(tracked: { readonly size: number }): boolean {
    if (tracked.size < MAX_TRACKED) return true
    const message =
      `The hazard has reached its limit of ${MAX_TRACKED} tracked clients. It ignores new ` +
      'clients until the broker is reset.'
    this.skip({ reason: 'limit', message })
    return false
  }

  skipShareGroup(group: string, why: string): void {
    this.skip({
      reason: 'share-group',
      group,
      message: `The hazard skips group ${group} because it is a share group, ${why}.`,
    })
  }
}
