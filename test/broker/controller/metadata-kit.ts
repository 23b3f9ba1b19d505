// Runs a node's metadata log and controller on a crashable in-memory file system, so that tests can
// start, kill and restart them.
import { Deadlines } from '../../../base/deadlines.ts'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import type { CallKind, ResponseTo, RequestTo } from '../../../src/broker/controller/calls.ts'
import { openIdentity, type OpenedIdentity } from '../../../src/broker/controller/format.ts'
import type { ImageDelta, MetadataImage } from '../../../src/broker/controller/image.ts'
import { ALL_PERMISSIONS } from '../../../src/broker/controller/active-controller.ts'
import { Metadata } from '../../../src/broker/controller/metadata.ts'
import type {
  MetadataOptions,
  ResumableLog,
} from '../../../src/broker/controller/metadata-options.ts'
import { snapshotRecords } from '../../../src/broker/controller/snapshot-records.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { TailCache } from '../../../storage/segment/tail-cache.ts'
import { LIMITS } from '../../storage/log/log-kit.ts'
import { validators } from './harness.ts'
import { memoryFiles } from '../../support/memory-files.ts'

export const DATA = '/data'

export class MetadataKit {
  readonly clock = new VirtualClock()
  readonly memory: MemoryFileSystem
  fs: FileSystem
  readonly failures: unknown[] = []
  readonly warnings: string[] = []
  readonly deltas: ImageDelta[] = []
  metadata!: Metadata
  identity: OpenedIdentity | undefined
  /** The logs that reported running out of disk space. */
  readonly starved: ResumableLog[] = []
  /** Schedules the completion of a background file operation, such as a sync. */
  defer = (run: () => void): void => this.clock.endOfTurn(run)
  #seed = 1

  constructor() {
    const { clock } = this
    this.memory = memoryFiles({
      defer: (run) => this.defer(run),
      now: () => clock.now(),
      crashable: true,
    })
    this.fs = this.memory
  }

  /** Opens the data directory, and formats it on first use. */
  open(change: Partial<MetadataOptions> = {}, clusterId?: string): Metadata {
    const { fs, clock } = this
    const random = seededRandom(this.#seed++)
    const identity = openIdentity({
      fs,
      clock,
      random,
      directory: DATA,
      clusterId,
      nodeId: undefined,
      warn: (sentence) => this.warnings.push(sentence),
    })
    this.identity = identity
    this.metadata = Metadata.open({
      fs,
      clock,
      deadlines: new Deadlines(clock),
      random,
      tail: new TailCache(1024 * 1024),
      directory: DATA,
      identity,
      validators,
      limits: LIMITS,
      snapshotBytes: 20 * 1024 * 1024,
      snapshotIntervalMs: 3_600_000,
      maxOpenRequests: 1000,
      controllerEndpoints: [],
      logDirectories: () => [{ id: identity.directoryId, isOnline: true, isCordoned: false }],
      failed: (error) => this.failures.push(error),
      outOfSpace: (log) => void this.starved.push(log),
      unexpected: (error) => this.failures.push(error),
      report: () => undefined,
      ...change,
    })
    this.metadata.onImage((_image, delta) => this.deltas.push(delta))
    return this.metadata
  }

  /** Opens the data directory, then registers and unfences the broker. */
  start(change: Partial<MetadataOptions> = {}): Metadata {
    const metadata = this.open(change)
    const codes: number[] = []
    const listeners = [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9092, securityProtocol: 0 }]
    metadata.self.join({ listeners, rack: null }, (code) => codes.push(code))
    this.clock.settle()
    if (codes[0] !== 0 || codes.length !== 1) {
      throw new Error(`registration answered ${codes.join(', ')}`)
    }
    return metadata
  }

  call<Kind extends CallKind>(kind: Kind, request: RequestTo<Kind>): ResponseTo<Kind> {
    let response: ResponseTo<Kind> | undefined
    this.metadata.controller.submit(kind, request, ALL_PERMISSIONS, (result) => {
      if ('rejected' in result) throw new Error(`refused with ${result.rejected}`)
      response = result
    })
    this.clock.settle()
    if (response === undefined) throw new Error('no answer')
    return response
  }

  createTopic(name: string, partitions = 1): number {
    const topic = {
      name,
      numPartitions: partitions,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    }
    const request = { topics: [topic], timeoutMs: 1000, validateOnly: false }
    return this.call('createTopics', request).topics[0]!.errorCode
  }

  /** Simulates kill -9, or a power loss if `survives` is not 'written'. */
  crash(survives: 'written' | 'synced' | 'torn' = 'written'): void {
    this.memory.crash(() => survives)
    this.clock.settle()
    this.fs = this.memory
  }
}

/** Returns the image as plain values, without the fields that change across restarts. */
export function essence(image: MetadataImage): unknown {
  return [...snapshotRecords(image)].map((record) => {
    if (record.name === 'RegisterBrokerRecord' || record.name === 'RegisterControllerRecord') {
      return record.name
    }
    if (record.name !== 'PartitionRecord') return record
    const { leaderEpoch: _leaderEpoch, partitionEpoch: _partitionEpoch, ...rest } = record.value
    return { name: record.name, rest }
  })
}
