// Runs a controller on an in-memory log that commits immediately, for tests of its decisions.
import { Deadlines } from '../../../base/deadlines.ts'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import type { CallKind, ResponseTo, RequestTo } from '../../../src/broker/controller/calls.ts'
import {
  controllerMachine,
  type ControllerInput,
  type ControllerResponse,
  type ControllerTypes,
} from '../../../src/broker/controller/controller.ts'
import { NO_TOKENS } from '../../../src/broker/controller/delegation-tokens.ts'
import { SUPPORTED_FEATURES } from '../../../src/broker/controller/features.ts'
import type { MetadataImage } from '../../../src/broker/controller/image.ts'
import {
  MetadataLoader,
  type PublishedImage,
} from '../../../src/broker/controller/metadata-loader.ts'
import { type MetadataRecord, newRecord } from '../../../src/broker/controller/records.ts'
import type { ConfigValidators } from '../../../src/broker/controller/validators.ts'
import { StateMachineHost } from '../../../src/broker/machine/host.ts'

export const CLUSTER_ID = 'h6ZTxe3CTrOoC1XFEtmUCw'
export const DIRECTORY = 'xtSHvXVP-7_CZqwgaj6yiA'
export const BOOTSTRAP = [
  newRecord('FeatureLevelRecord', 0, { name: 'metadata.version', featureLevel: 21 }),
]

export const validators: ConfigValidators = {
  validate(resource, after) {
    if (resource.type === 2 && after.get('retention.ms') === 'bad') {
      return { code: 40, message: 'Invalid value bad for configuration retention.ms' }
    }
    return undefined
  },
  isList: (_type, name) => name === 'cleanup.policy',
  defaultValue: (_type, name) => (name === 'cleanup.policy' ? 'delete' : undefined),
  effectiveTopicConfigs: (overrides) =>
    [...overrides].map(([name, value]) => ({
      name,
      value,
      readOnly: false,
      configSource: 1,
      isSensitive: false,
    })),
  defaultPartitions: () => 3,
  defaultReplicationFactor: () => 1,
  staticMinInsyncReplicas: () => 1,
  uncleanLeaderElection: (overrides) => overrides.get('unclean.leader.election.enable') === 'true',
}

export const ALL_PERMISSIONS = { authorize: () => true, isAuthorized: () => true }

export class ControllerUnderTest {
  readonly records: MetadataRecord[] = []
  readonly publisher = new MetadataLoader(CLUSTER_ID)
  readonly host: StateMachineHost<ControllerTypes<number>>
  last: PublishedImage | undefined
  readonly clock = new VirtualClock()
  /** Returns the end offset of a broker's copy of the metadata log. */
  fetchedEnd: (brokerId: number) => number = () => Infinity
  #serial = 0
  #response: ControllerResponse | string | undefined

  constructor(records: readonly MetadataRecord[] = []) {
    const { clock } = this
    for (const record of records) this.#append([record])
    this.host = new StateMachineHost({
      machine: controllerMachine<number>({
        clusterId: CLUSTER_ID,
        nodeId: 1,
        validators,
        bootstrapRecords: BOOTSTRAP,
        kraftVersion: 0,
        voterIds: () => [],
        ignoresCase: false,
        nextOffset: () => this.records.length,
        sessions: { sessionMs: Infinity, reconnectMs: Infinity },
        predecessor: () => -1,
        elections: { balanceMs: 300_000, uncleanMs: 300_000 },
        tokens: NO_TOKENS,
        fetchedEnd: (id) => this.fetchedEnd(id),
      }),
      log: {
        append: (batch) => this.#append(batch),
        highWatermark: () => this.records.length,
        leaderEpoch: () => 1,
        replay: (visit, done) => {
          this.records.forEach(visit)
          done(this.records.length)
        },
      },
      clock,
      deadlines: new Deadlines(clock),
      random: seededRandom(7),
      image: () => null,
      respond: (_token, response) => {
        this.#response = response
      },
      reject: (_token, why) => {
        this.#response = why
      },
      unexpected: (error) => {
        throw error
      },
      broken: (error) => {
        throw error
      },
      maxOpenRequests: 10,
    })
    this.host.becomeLeader()
  }

  call<Kind extends CallKind>(
    kind: Kind,
    request: RequestTo<Kind>,
    permissions = ALL_PERMISSIONS,
  ): ResponseTo<Kind> {
    const token = this.#serial++
    const input = { kind, token, request, permissions } as unknown
    this.host.submit(input as ControllerInput<number>, token)
    const response = this.#response
    if (response === undefined || typeof response === 'string')
      throw new Error(`refused: ${response}`)
    this.#response = undefined
    return response
  }

  image(): MetadataImage {
    this.last = this.publisher.publish() ?? this.last
    return this.publisher.image()
  }

  /** Registers and unfences a broker, and returns its epoch. */
  startBroker(id: number, rack: string | null = null): number {
    const { brokerEpoch, errorCode } = this.call('registerBroker', registration(id, rack))
    if (errorCode !== 0) throw new Error(`registration: ${errorCode}`)
    this.call('brokerHeartbeat', heartbeat(id, brokerEpoch, brokerEpoch))
    return brokerEpoch
  }

  createAssigned(name: string, ...assignments: number[][]): void {
    const manual = assignments.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }))
    const topic = { ...newTopic(name, -1, -1), assignments: manual }
    const [created] = this.call('createTopics', createRequest(topic)).topics
    if (created!.errorCode !== 0) throw new Error(String(created!.errorMessage))
  }

  #append(batch: readonly MetadataRecord[]): { firstOffset: number; lastOffset: number } {
    const firstOffset = this.records.length
    this.records.push(...batch)
    batch.forEach((record, i) => this.publisher.replay(record, firstOffset + i, 1))
    return { firstOffset, lastOffset: this.records.length - 1 }
  }
}

let incarnations = 0

export function registration(id: number, rack: string | null = null) {
  const serial = String(incarnations++).padStart(4, '0')
  const directory = id === 1 ? DIRECTORY : `directory0of0broker0${id}A`.slice(0, 22)
  return {
    brokerId: id,
    clusterId: CLUSTER_ID,
    incarnationId: `incarnation000000${serial}A`,
    listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, securityProtocol: 0 }],
    features: Array.from(SUPPORTED_FEATURES, ([name, { min, max }]) => ({
      name,
      minSupportedVersion: min,
      maxSupportedVersion: max,
    })),
    rack,
    isMigratingZkBroker: false,
    logDirs: [directory],
    previousBrokerEpoch: -1,
  }
}

export function heartbeat(brokerId: number, brokerEpoch: number, currentMetadataOffset: number) {
  return {
    brokerId,
    brokerEpoch,
    currentMetadataOffset,
    wantFence: false,
    wantShutDown: false,
    offlineLogDirs: [],
    cordonedLogDirs: null,
  }
}

export function newTopic(name: string, numPartitions = 1, replicationFactor = 1) {
  return {
    name,
    numPartitions,
    replicationFactor,
    assignments: [] as { partitionIndex: number; brokerIds: number[] }[],
    configs: [] as { name: string; value: string | null }[],
  }
}

export function createRequest(...topics: ReturnType<typeof newTopic>[]) {
  return { topics, timeoutMs: 1000, validateOnly: false }
}

export function raiseLevel(controller: ControllerUnderTest, level: number): void {
  const update = { feature: 'metadata.version', maxVersionLevel: level, allowDowngrade: false }
  const featureUpdates = [{ ...update, upgradeType: 1 }]
  const request = { timeoutMs: 1000, featureUpdates, validateOnly: false }
  const { errorCode, errorMessage } = controller.call('updateFeatures', request)
  if (errorCode !== 0) throw new Error(String(errorMessage))
}
