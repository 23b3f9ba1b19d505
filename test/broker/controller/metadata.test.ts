import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { readCleanShutdown, writeCleanShutdown } from '../../../storage/directory/identity.ts'
import { readQuorumState } from '../../../src/broker/raft/quorum-state.ts'
import { scanMetadataLog } from '../../../src/broker/raft/scan.ts'
import { loadDirectory } from '../../../src/broker/controller/load.ts'
import { openIdentity } from '../../../src/broker/controller/format.ts'
import { ALL_PERMISSIONS } from '../../../src/broker/controller/active-controller.ts'
import type { MetadataOptions } from '../../../src/broker/controller/metadata-options.ts'
import { MetadataLoader } from '../../../src/broker/controller/metadata-loader.ts'
import { newRecord } from '../../../src/broker/controller/records.ts'
import { snapshotRecords } from '../../../src/broker/controller/snapshot-records.ts'
import { LIMITS } from '../../storage/log/log-kit.ts'
import { createRequest, heartbeat, newTopic, registration } from './harness.ts'
import { DATA, essence, MetadataKit } from './metadata-kit.ts'
import { STRIDE } from '../../support/sample.ts'

const LOG = join(DATA, '__cluster_metadata-0')

describe('a single node', () => {
  test('keeps its topics across a restart, with higher epochs', () => {
    const kit = new MetadataKit()
    const first = kit.start()
    expect(kit.createTopic('orders', 3)).toBe(0)
    const before = first.image()
    expect(before.topicsByName.get('orders')!.partitions[0]!.leader).toBe(1)
    expect(first.close()).toBeUndefined()
    writeCleanShutdown(kit.fs, DATA, first.brokerEpoch())
    const second = kit.start()
    const after = second.image()
    expect(essence(after)).toEqual(essence(before))
    expect(after.clusterId).toBe(before.clusterId)
    expect(after.epoch).toBe(before.epoch + 1)
    expect(after.brokers.get(1)!.epoch).toBeGreaterThan(before.brokers.get(1)!.epoch)
    const [was, is] = [before, after].map(
      ({ topicsByName }) => topicsByName.get('orders')!.partitions[0]!.leaderEpoch,
    )
    expect(is).toBeGreaterThan(was!)
  })

  test('writes quorum-state as Apache Kafka does for static voters', () => {
    const kit = new MetadataKit()
    kit.start()
    expect(readFile(kit.fs, join(LOG, 'quorum-state'))!.toString()).toBe(
      '{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,' +
        '"currentVoters":[{"voterId":1}],"data_version":0}',
    )
    expect(readFile(kit.fs, join(LOG, 'partition.metadata'))!.toString()).toBe(
      'version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ',
    )
  })

  test('keeps the latest epoch in quorum-state across a power loss', () => {
    const kit = new MetadataKit()
    for (const leaderEpoch of [1, 2, 3]) {
      kit.start()
      kit.crash('synced')
      expect(readQuorumState(kit.fs, LOG)).toMatchObject({ leaderId: 1, leaderEpoch })
    }
  })

  test('syncs all startup records at once after a kill', () => {
    const kit = new MetadataKit()
    kit.start()
    kit.crash('written')
    const faulty = new FaultyFileSystem(kit.memory)
    kit.fs = faulty
    kit.start()
    const syncs = faulty.operations.filter(({ kind }) => kind.startsWith('sync'))
    expect(syncs.map(({ path }) => path)).toEqual([
      join(LOG, 'quorum-state.tmp'),
      join(LOG, '00000000000000000000.log'),
      join(LOG, 'leader-epoch-checkpoint'),
      join(LOG, 'partition.metadata'),
      LOG,
      DATA,
    ])
  })

  test('responds only after the log is synced and the image is published', () => {
    const kit = new MetadataKit()
    const metadata = kit.start()
    const said: string[] = []
    metadata.onImage((image) => said.push(`image with ${image.topicsByName.size}`))
    const topic = {
      name: 't',
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    }
    const request = { topics: [topic], timeoutMs: 1000, validateOnly: false }
    metadata.controller.submit('createTopics', request, ALL_PERMISSIONS, () => said.push('respond'))
    expect(said).toEqual([])
    expect(metadata.image().topicsByName.size).toBe(0)
    kit.clock.settle()
    expect(said).toEqual(['image with 1', 'respond'])
  })

  test('reports created, changed and deleted topics in the delta', () => {
    const kit = new MetadataKit()
    kit.start()
    kit.createTopic('a')
    const created = kit.deltas.at(-1)!
    expect(created.topics).toMatchObject([{ name: 'a', before: undefined }])
    const topics = [{ name: 'a', count: 2, assignments: null }]
    kit.call('createPartitions', { topics, timeoutMs: 1, validateOnly: false })
    const [grown] = kit.deltas.at(-1)!.topics
    expect(grown!.after!.partitions[0]).toBe(grown!.before!.partitions[0])
    expect(grown!.after!.partitions.length).toBe(2)
    kit.call('deleteTopics', { topicNames: ['a'], topics: [], timeoutMs: 1 })
    expect(kit.deltas.at(-1)!.topics).toMatchObject([{ name: 'a', after: undefined }])
  })

  test('stops the controller and returns NOT_CONTROLLER if the log is unwritable', () => {
    const { kit, requests, faulty } = requested()
    faulty.decide(({ kind }) => (kind === 'write' ? { kind: 'fail', code: 'EIO' } : undefined))
    expect([requests('t'), requests('u')]).toEqual([{ rejected: 41 }, { rejected: 41 }])
    expect([kit.failures.length, kit.starved.length]).toEqual([1, 0])
  })

  test('returns KAFKA_STORAGE_ERROR while the disk is full, and resumes afterwards', () => {
    const { kit, requests, faulty } = requested()
    faulty.decide(({ kind }) => (kind === 'write' ? { kind: 'fail', code: 'ENOSPC' } : undefined))
    expect([requests('t'), requests('u')]).toEqual([{ rejected: 56 }, { rejected: 56 }])
    expect([kit.failures.length, kit.starved.length]).toEqual([0, 1])
    const [starved] = kit.starved
    faulty.decide(() => undefined)
    expect([starved!.isWaiting(), starved!.resume()]).toEqual([true, undefined])
    expect(starved!.isWaiting()).toBe(false)
    expect(requests('t')).toMatchObject({ topics: [{ name: 't', errorCode: 0 }] })
    expect(requests('t')).toMatchObject({ topics: [{ name: 't', errorCode: 36 }] })
    expect([...kit.metadata.image().topicsByName.keys()]).toEqual(['t'])
  })

  test('fences the broker on controlled shutdown', () => {
    const kit = new MetadataKit()
    const metadata = kit.start()
    kit.createTopic('t')
    const codes: number[] = []
    metadata.self.leave((code) => codes.push(code))
    kit.clock.settle()
    expect(codes).toEqual([0])
    expect(metadata.image().brokers.get(1)!.fenced).toBe(true)
  })

  test('reads and then removes the clean shutdown marker', () => {
    const kit = new MetadataKit()
    kit.start()
    const epoch = kit.metadata.brokerEpoch()
    kit.metadata.close()
    writeCleanShutdown(kit.fs, DATA, epoch)
    kit.start()
    expect(kit.identity!.cleanShutdownEpoch).toBe(epoch)
    expect(readCleanShutdown(kit.fs, DATA)).toBeUndefined()
  })

  test('describes its quorum', () => {
    const kit = new MetadataKit()
    const metadata = kit.start()
    const send = (topicName: string, partitionIndex: number) =>
      metadata.describeQuorum({ topics: [{ topicName, partitions: [{ partitionIndex }] }] })
    const [topic] = send('__cluster_metadata', 0).topics
    expect(topic!.partitions[0]).toMatchObject({ errorCode: 0, leaderId: 1, leaderEpoch: 1 })
    expect(topic!.partitions[0]!.highWatermark).toBe(metadata.image().offset + 1)
    expect(send('__cluster_metadata', 1).topics[0]!.partitions[0]!.errorCode).toBe(3)
    expect(send('other', 0).topics[0]!.partitions[0]!.errorCode).toBe(3)
  })
})

describe('snapshots', () => {
  function busy(kit: MetadataKit, topics: number): void {
    for (let i = 0; i < topics; i++) kit.createTopic(`topic-${i}`, 2)
  }

  test('writes a loadable snapshot after enough bytes and trims the log before it', () => {
    const kit = new MetadataKit()
    const metadata = kit.start({ snapshotBytes: 2000 })
    busy(kit, 30)
    const checkpoints = kit.fs.readdir(LOG).filter((name) => name.endsWith('.checkpoint'))
    expect(checkpoints.length).toBe(1)
    const scanned = scanMetadataLog(kit.fs, LOG)
    expect(scanned.snapshot!.endOffset).toBeGreaterThan(50)
    const before = [...snapshotRecords(metadata.image())]
    metadata.close()
    const publisher = new MetadataLoader(kit.identity!.clusterId)
    for (const { record, offset, epoch } of loadDirectory(kit.fs, DATA, kit.identity!).records) {
      publisher.replay(record, offset, epoch)
    }
    publisher.publish()
    expect(publisher.image().topicsById.size).toBe(30)
    const kept = [...snapshotRecords(publisher.image())]
    const withoutController = (records: typeof before) =>
      records.filter(({ name }) => name !== 'RegisterControllerRecord')
    expect(withoutController(kept)).toEqual(withoutController(before))
  })

  test('deletes segments that a snapshot covers and loads the rest', () => {
    const kit = new MetadataKit()
    const change = { snapshotBytes: 2000, limits: { ...LIMITS, segmentBytes: 1500 } }
    kit.start(change)
    busy(kit, 40)
    kit.clock.advance(LIMITS.fileDeleteDelayMs)
    const segments = kit.fs.readdir(LOG).filter((name) => name.endsWith('.log'))
    expect(segments.length).toBeLessThan(6)
    expect(segments).not.toContain('00000000000000000000.log')
    kit.crash()
    expect(kit.start(change).image().topicsById.size).toBe(40)
  })

  test('an interval of 0 disables time-based snapshots', () => {
    const kit = new MetadataKit()
    kit.start({ snapshotIntervalMs: 0 })
    kit.createTopic('t')
    kit.clock.advance(10_000)
    expect(scanMetadataLog(kit.fs, LOG).snapshot).toBeUndefined()
  })

  test('writes a snapshot one second after a startup with a long replay', () => {
    const kit = new MetadataKit()
    const checkpoints = () => kit.fs.readdir(LOG).filter((name) => name.endsWith('.checkpoint'))
    kit.start()
    expect(kit.createTopic('wide', 600)).toBe(0)
    kit.clock.advance(10_000)
    kit.crash()
    kit.start()
    kit.clock.advance(999)
    expect(checkpoints()).toEqual([])
    kit.clock.advance(1)
    expect(checkpoints()).toHaveLength(1)
    const {
      snapshot,
      endOffset,
      bytesAfterSnapshot: bytesBehindSnapshot,
    } = scanMetadataLog(kit.fs, LOG)
    expect(endOffset - snapshot!.endOffset).toBeLessThan(10)
    // Bytes that precede the snapshot in the same segment are not counted.
    expect(bytesBehindSnapshot).toBeLessThan(2000)
    kit.crash('synced')
    const { partitions } = kit.start().image().topicsByName.get('wide')!
    expect(partitions).toHaveLength(600)
  })

  test('postpones snapshots while startup still needs the records of deleted topics', () => {
    const kit = new MetadataKit()
    const needed = { isNeeded: true }
    kit.start({ snapshotBytes: 1, mayTakeSnapshot: () => !needed.isNeeded })
    kit.createTopic('t')
    const { id } = kit.metadata.image().topicsByName.get('t')!
    kit.call('deleteTopics', { topicNames: ['t'], topics: [], timeoutMs: 1000 })
    expect(scanMetadataLog(kit.fs, LOG).snapshot).toBeUndefined()
    kit.crash()
    const again = kit.start({ snapshotBytes: 1, mayTakeSnapshot: () => !needed.isNeeded })
    expect(again.wasDeleted(id)).toBe(true)
    needed.isNeeded = false
    kit.createTopic('u')
    expect(scanMetadataLog(kit.fs, LOG).snapshot).toBeDefined()
    kit.crash()
    const later = kit.start()
    expect(['t', 'u'].map((name) => later.image().topicsByName.has(name))).toEqual([false, true])
    expect(later.wasDeleted(id)).toBe(false)
  })

  test('writes a snapshot after the interval if the log has new records', () => {
    const kit = new MetadataKit()
    kit.start()
    kit.clock.advance(3_600_000)
    kit.createTopic('t')
    expect(scanMetadataLog(kit.fs, LOG).snapshot).toBeDefined()
  })

  test('a crash at any file operation of a snapshot loses nothing', () => {
    for (let at = 0; ; at += STRIDE) {
      const kit = new MetadataKit()
      kit.start()
      busy(kit, 5)
      kit.metadata.close()
      const faulty = new FaultyFileSystem(kit.memory)
      kit.fs = faulty
      kit.start({ snapshotBytes: 1 })
      const first = faulty.operations.length
      faulty.decide(({ index }) => (index === first + at ? { kind: 'die', bytes: 7 } : undefined))
      let acknowledged = false
      try {
        acknowledged = kit.createTopic('last') === 0
      } catch {
        acknowledged = false
      }
      const died = faulty.operations.length > first + at
      kit.crash(at % 2 === 0 ? 'synced' : 'torn')
      const image = kit.start().image()
      expect(image.topicsByName.size).toBeGreaterThanOrEqual(acknowledged ? 6 : 5)
      if (!died) break
      expect(at).toBeLessThan(200)
    }
  })
})

describe('a crash at every file operation', () => {
  test('during the first start is followed by a successful start', () => {
    for (const survives of ['written', 'synced', 'torn'] as const) {
      for (let at = 0; ; at += STRIDE) {
        const kit = new MetadataKit()
        const faulty = new FaultyFileSystem(kit.memory, ({ index }) =>
          index === at ? { kind: 'die', bytes: 5 } : undefined,
        )
        kit.fs = faulty
        try {
          kit.start()
        } catch {
          // The process dies here. The test checks what the next process finds.
        }
        const died = faulty.operations.length > at
        kit.crash(survives)
        kit.start()
        expect(kit.createTopic('t'), `died at operation ${at}, ${survives}`).toBe(0)
        if (!died) break
        expect(at).toBeLessThan(500)
      }
    }
  })

  test('during topic creation keeps acknowledged topics and leaves no partial topic', () => {
    for (const survives of ['written', 'synced', 'torn'] as const) {
      for (let at = 0; ; at += STRIDE) {
        const kit = new MetadataKit()
        kit.start()
        kit.createTopic('before', 2)
        kit.metadata.close()
        const faulty = new FaultyFileSystem(kit.memory)
        kit.fs = faulty
        kit.start()
        const first = faulty.operations.length
        faulty.decide(({ index }) =>
          index === first + at ? { kind: 'die', bytes: 70 } : undefined,
        )
        let acknowledged = false
        try {
          acknowledged = kit.createTopic('new', 3) === 0
        } catch {
          acknowledged = false
        }
        const died = faulty.operations.length > first + at
        kit.crash(survives)
        const { topicsByName } = kit.start().image()
        expect(topicsByName.get('before')!.partitions.length).toBe(2)
        const partitions = topicsByName.get('new')?.partitions.length
        if (acknowledged) expect(partitions).toBe(3)
        else expect([undefined, 3]).toContain(partitions)
        if (!died) break
        expect(at).toBeLessThan(100)
      }
    }
  })
})

/** Starts a node on a faulty file system. `requests` creates a topic and returns the response. */
function requested() {
  const kit = new MetadataKit()
  const faulty = new FaultyFileSystem(kit.memory)
  kit.fs = faulty
  const metadata = kit.start()
  const requests = (name: string): unknown => {
    let response: unknown
    const topic = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
    const request = { topics: [topic], timeoutMs: 1, validateOnly: false }
    metadata.controller.submit('createTopics', request, ALL_PERMISSIONS, (result) => {
      response = result
    })
    kit.clock.settle()
    return response
  }
  return { kit, faulty, requests }
}

test('the controller registers once metadata.version supports controller registration', () => {
  const kit = new MetadataKit()
  const { fs, clock } = kit
  const identity = openIdentity({
    fs,
    clock,
    random: seededRandom(1),
    directory: DATA,
    clusterId: undefined,
    nodeId: undefined,
    warn: () => undefined,
  })
  const level = { name: 'metadata.version', featureLevel: 14 }
  const bootstrapRecords = [newRecord('FeatureLevelRecord', 0, level)]
  kit.start({ loaded: { ...loadDirectory(fs, DATA, identity, {}), bootstrapRecords } })
  expect([...kit.metadata.image().controllers.keys()]).toEqual([])
  const feature = { feature: 'metadata.version', maxVersionLevel: 21 }
  const featureUpdates = [{ ...feature, allowDowngrade: false, upgradeType: 1 }]
  const request = { timeoutMs: 1000, featureUpdates, validateOnly: false }
  expect(kit.call('updateFeatures', request).errorCode).toBe(0)
  clock.settle()
  expect([...kit.metadata.image().controllers.keys()]).toEqual([identity.nodeId])
})

test('records read at startup are garbage collected', async () => {
  const kit = new MetadataKit()
  kit.start()
  for (let i = 0; i < 20; i++) kit.createTopic(`t${i}`)
  kit.crash()
  const read = (): WeakRef<object>[] => {
    const loaded = loadDirectory(kit.fs, DATA, kit.identity!)
    kit.start({ loaded })
    return loaded.records.map((logged) => new WeakRef(logged))
  }
  const records = read()
  expect(records.length).toBeGreaterThan(20)
  await new Promise(setImmediate)
  setFlagsFromString('--expose-gc')
  runInNewContext('gc')()
  expect(records.filter((record) => record.deref() !== undefined)).toEqual([])
  expect(kit.metadata.image().topicsByName.size).toBe(20)
})

test('a broker awaiting a heartbeat response is not fenced while commits are stalled', () => {
  const kit = new MetadataKit()
  const times = { electionTimeoutMs: 1000, electionBackoffMaxMs: 1000, fetchTimeoutMs: 2000 }
  const cluster = {
    rules: { ...times, nodeId: 1, voters: [1] },
    network: { retryBackoffMs: 20, isKnown: () => true, linkTo: () => undefined },
    endpointOf: () => undefined,
    requestTimeoutMs: 1000,
    sessions: { sessionMs: 3000, reconnectMs: 500, ownBroker: 1 },
    elections: { balanceMs: Infinity, uncleanMs: Infinity },
  } as unknown as MetadataOptions['cluster']
  const metadata = kit.start({ cluster })
  const isFenced = () => metadata.image().brokers.get(2)!.fenced
  const { brokerEpoch } = kit.call('registerBroker', {
    ...registration(2, null),
    clusterId: metadata.image().clusterId,
  })
  kit.call('brokerHeartbeat', heartbeat(2, brokerEpoch, brokerEpoch))
  expect(isFenced()).toBe(false)
  const syncs: (() => void)[] = []
  kit.defer = (run) => void syncs.push(run)
  metadata.controller.submit(
    'createTopics',
    createRequest(newTopic('t', 1, 1)),
    ALL_PERMISSIONS,
    () => undefined,
  )
  let hasResponse = false
  metadata.controller.submit(
    'brokerHeartbeat',
    heartbeat(2, brokerEpoch, 999),
    ALL_PERMISSIONS,
    () => {
      hasResponse = true
    },
  )
  kit.clock.advance(20_000)
  expect(hasResponse).toBe(false)
  kit.defer = (run) => kit.clock.endOfTurn(run)
  for (const run of syncs) run()
  kit.clock.advance(2900)
  expect([hasResponse, isFenced()]).toEqual([true, false])
  kit.clock.advance(200)
  expect(isFenced()).toBe(true)
})
