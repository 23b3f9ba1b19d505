import { describe, expect, test } from 'vitest'
import { FaultyFileSystem } from '../../../storage/fs/faulty-fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { readMetaProperties } from '../../../storage/directory/identity.ts'
import { seededRandom } from '../../../base/random.ts'
import { formatDirectory, openIdentity } from '../../../src/broker/controller/format.ts'
import { loadDirectory } from '../../../src/broker/controller/load.ts'
import { dataBatch } from '../../../src/broker/raft/snapshot.ts'
import * as apache from '../raft/apache-files.ts'
import { DATA, MetadataKit } from './metadata-kit.ts'

const LOG = join(DATA, '__cluster_metadata-0')
const CLUSTER_ID = 'h6ZTxe3CTrOoC1XFEtmUCw'

function seams(kit: MetadataKit) {
  return { fs: kit.fs, clock: kit.clock, random: seededRandom(3), directory: DATA }
}

/** Creates a directory as Apache Kafka formatted it. */
function apacheDirectory(files: Record<string, Buffer>, directoryId = 'xtSHvXVP-7_CZqwgaj6yiA') {
  const kit = new MetadataKit()
  kit.fs.mkdir(LOG)
  const lines = ['#', '#Sat Nov 21 13:30:17 UTC 2026', 'node.id=1', `directory.id=${directoryId}`]
  const text = [...lines, 'version=1', `cluster.id=${CLUSTER_ID}`, ''].join('\n')
  writeFile(kit.fs, join(DATA, 'meta.properties'), Buffer.from(text))
  for (const [name, bytes] of Object.entries(files)) writeFile(kit.fs, join(DATA, name), bytes)
  return kit
}

/**
 * A PartitionRecord body for partition 0 with a zero topic ID, no replicas and no tagged fields.
 */
const PARTITION_V2_BODY = Buffer.concat([
  Buffer.alloc(4 + 16),
  Buffer.from([1, 1, 1, 1]),
  Buffer.alloc(4 + 4 + 4),
  Buffer.from([1, 0]),
])

const LEVEL_34 = Buffer.from('\x01\x0c\x00\x11metadata.version\x00\x22\x00', 'latin1')

const ZERO = '__cluster_metadata-0/00000000000000000000-0000000000.checkpoint'
const FIRST_LOG = '__cluster_metadata-0/00000000000000000000.log'

describe('a new directory', () => {
  test('is formatted with a random cluster id and node 1', () => {
    const kit = new MetadataKit()
    kit.start()
    const found = readMetaProperties(kit.fs, DATA)
    expect(found).toMatchObject({ nodeId: 1 })
    expect(readFile(kit.fs, join(DATA, 'bootstrap.checkpoint'))!.length).toBe(411)
  })

  test.each([
    ['.kafka_cleanshutdown', '.samsa-reserve', '.gitignore'],
    ['.gitkeep'],
    ['.user_scripts_initialized'],
    ['.DS_Store', '._.DS_Store'],
    ['Thumbs.db', 'desktop.ini'],
  ])('is formatted if it contains only leftovers such as %s', (...names) => {
    const kit = new MetadataKit()
    kit.fs.mkdir(DATA)
    for (const name of names) writeFile(kit.fs, join(DATA, name), Buffer.from('x'))
    kit.start()
    expect(readMetaProperties(kit.fs, DATA)).toMatchObject({ nodeId: 1 })
    const kept = names.filter((name) => name !== '.kafka_cleanshutdown')
    expect(kit.fs.readdir(DATA)).toEqual(expect.arrayContaining(kept))
  })

  test("is formatted if it contains the image's data/ mount point, but only if that is empty", () => {
    const [empty, used] = [new MetadataKit(), new MetadataKit()]
    for (const { fs } of [empty, used]) fs.mkdir(join(DATA, 'data'))
    empty.start()
    expect(readMetaProperties(empty.fs, DATA)).toMatchObject({ nodeId: 1 })
    writeFile(used.fs, join(DATA, 'data/meta.properties'), Buffer.from('x'))
    expect(() => used.open()).toThrow('contains data. Choose an empty directory')
  })

  test.each(['.env', '.git', 'orders-0', '._topic-0'])(
    'is not formatted if it also contains %s',
    (name) => {
      const kit = new MetadataKit()
      kit.fs.mkdir(join(DATA, name))
      writeFile(kit.fs, join(DATA, '.kafka_cleanshutdown'), Buffer.from('x'))
      expect(() => kit.open()).toThrow(`contains ${name}. Choose an empty directory`)
      expect(kit.fs.readdir(DATA).toSorted()).toEqual(['.kafka_cleanshutdown', name].toSorted())
    },
  )

  test('is not formatted if it contains ZooKeeper-mode data, and the error says so', () => {
    const kit = new MetadataKit()
    kit.fs.mkdir(DATA)
    writeFile(kit.fs, join(DATA, 'meta.properties'), Buffer.from('version=0\nbroker.id=1001\n'))
    expect(() => kit.open()).toThrow('ZooKeeper mode')
  })

  test('is rejected and left unchanged if it contains unrelated files', () => {
    const kit = new MetadataKit()
    kit.fs.mkdir(join(DATA, 'photos'))
    for (const name of ['b.txt', 'a.txt', '.gitignore']) {
      writeFile(kit.fs, join(DATA, name), Buffer.from('x'))
    }
    const before = kit.fs.readdir(DATA)
    expect(() => kit.open()).toThrow(/contains a\.txt, b\.txt, photos\. Choose an empty directory/)
    expect(kit.fs.readdir(DATA)).toEqual(before)
  })

  test('is not reformatted after losing its meta.properties', () => {
    const kit = new MetadataKit()
    kit.start()
    kit.metadata.close()
    kit.fs.unlink(join(DATA, 'meta.properties'))
    expect(() => kit.open()).toThrow(/it has no meta\.properties.*__cluster_metadata-0/)
  })

  test('formatted for a dynamic quorum starts with its initial voters', () => {
    const kit = new MetadataKit()
    const endpoint = { name: 'CONTROLLER', host: 'localhost', port: 9093 }
    formatDirectory({ ...seams(kit), clusterId: 'c', nodeId: 1, standalone: [endpoint] })
    const metadata = kit.start()
    const request = {
      topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
    }
    expect(metadata.describeQuorum(request).nodes).toEqual([{ nodeId: 1, listeners: [endpoint] }])
    const state = readFile(kit.fs, join(LOG, 'quorum-state'))!.toString()
    expect(JSON.parse(state)).toEqual({
      leaderId: 1,
      leaderEpoch: 1,
      votedId: -1,
      votedDirectoryId: 'AAAAAAAAAAAAAAAAAAAAAA',
      data_version: 1,
    })
  })
})

describe('an existing directory', () => {
  test('keeps its cluster id, with a warning', () => {
    const kit = new MetadataKit()
    kit.start()
    const id = kit.metadata.image().clusterId
    kit.metadata.close()
    expect(kit.open({}, 'another').image().clusterId).toBe(id)
    expect(kit.warnings).toEqual([expect.stringContaining(`belongs to cluster ${id}`)])
  })

  test('is rejected if it belongs to another node', () => {
    const kit = new MetadataKit()
    kit.start()
    const options = { ...seams(kit), clusterId: undefined, nodeId: 7, warn: () => undefined }
    expect(() => openIdentity(options)).toThrow(/belongs to node\.id 1, not to 7/)
  })

  test('gets a directory ID if it has none', () => {
    const kit = new MetadataKit()
    kit.fs.mkdir(DATA)
    const text = 'version=1\ncluster.id=c\nnode.id=1\n'
    writeFile(kit.fs, join(DATA, 'meta.properties'), Buffer.from(text))
    kit.start()
    expect(readMetaProperties(kit.fs, DATA)).toMatchObject({
      clusterId: 'c',
      directoryId: expect.stringMatching(/^.{22}$/) as string,
    })
  })
})

describe('an Apache Kafka directory', () => {
  test('starts if it was formatted at metadata version 3.9', () => {
    const kit = apacheDirectory({ [ZERO]: apache.STATIC_0_0 })
    expect(kit.start().image().features).toSatisfy(
      (features: ReadonlyMap<string, number>) => features.get('metadata.version') === 21,
    )
  })

  test('keeps ELR and min.insync.replicas if it was formatted with the 4.4 defaults', () => {
    const image = apacheDirectory({ [ZERO]: apache.DEFAULT_LEVEL_0_0 })
      .start()
      .image()
    expect(image.features.get('metadata.version')).toBe(33)
    expect(image.features.get('eligible.leader.replicas.version')).toBe(1)
    expect(image.config(4, '').get('min.insync.replicas')).toBe('1')
  })

  test('formatted with --standalone starts as its own voter', () => {
    const kit = apacheDirectory({ [ZERO]: apache.STANDALONE_0_0 }, 'hl9TDVcpSVCcOlnyJeZDFA')
    expect(kit.start().image().clusterId).toBe(CLUSTER_ID)
    const first = readFile(kit.fs, join(LOG, '00000000000000000000.log'))!
    expect(first.readInt32BE(57), 'LeaderChange, KRaftVersion and KRaftVoters').toBe(3)
  })

  test('is rejected if its standalone voter has another directory ID', () => {
    const kit = apacheDirectory({ [ZERO]: apache.STANDALONE_0_0 })
    expect(() => kit.start()).toThrow(
      /belongs to a data directory with directory\.id hl9TDVcpSVCcOlnyJeZDFA/,
    )
  })

  test('resumes an existing log in the next epoch', () => {
    const kit = apacheDirectory({ [ZERO]: apache.STATIC_0_0, [FIRST_LOG]: apache.STATIC_LOG })
    const image = kit.start().image()
    expect(image.epoch).toBe(2)
    expect(image.brokers.get(1)).toMatchObject({ fenced: false, epoch: 10 })
  })

  /** Neither type 60 nor version 3 of type 3 (Partition) exists. */
  function logWith(...head: number[]): Buffer {
    return logOf(Buffer.concat([Buffer.from([1, ...head]), PARTITION_V2_BODY]))
  }

  function logOf(value: Buffer): Buffer {
    const place = { baseOffset: 8, epoch: 1, timestampMs: 0 }
    return Buffer.concat([apache.STATIC_LOG, dataBatch([value], place)])
  }

  test.each([
    ['a feature level', { [FIRST_LOG]: logOf(LEVEL_34) }, /metadata\.version at level 34/],
    ['a record type', { [FIRST_LOG]: logWith(60, 0) }, /unknown type 60 \(offset 8\)/],
    ['a record version', { [FIRST_LOG]: logWith(3, 3) }, /unknown version 3 \(offset 8\)/],
  ])('is rejected before any write if it has %s that is unsupported', (_what, files, text) => {
    const kit = apacheDirectory(files)
    const faulty = new FaultyFileSystem(kit.memory)
    const identity = { clusterId: CLUSTER_ID, nodeId: 1, directoryId: 'xtSHvXVP-7_CZqwgaj6yiA' }
    expect(() => loadDirectory(faulty, DATA, identity)).toThrow(text)
    const kinds = new Set(faulty.operations.map(({ kind }) => kind))
    for (const kind of ['write', 'truncate', 'mkdir', 'rename', 'unlink', 'sync'] as const) {
      expect(kinds.has(kind)).toBe(false)
    }
  })

  test('resumes after the last complete batch if its log ends in a torn batch', () => {
    const kit = apacheDirectory({ [FIRST_LOG]: apache.STATIC_LOG.subarray(0, 950) })
    expect(kit.start().image().brokers.get(1)!.epoch).toBe(9)
  })

  test('is rejected if its quorum has different voters', () => {
    const state =
      '{"clusterId":"","leaderId":2,"leaderEpoch":3,"votedId":-1,"appliedOffset":0,' +
      '"currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0}'
    const kit = apacheDirectory({ '__cluster_metadata-0/quorum-state': Buffer.from(state) })
    expect(() => kit.start()).toThrow(/a quorum with voters 1, 2/)
  })
})
