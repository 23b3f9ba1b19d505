import path from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { moveIntoNode } from '../../../src/cli/cluster/grow.ts'
import {
  checkPlan,
  type ClusterPlan,
  planFor,
  planOfNode,
  readPlan,
  settingsFile,
  settingsOf,
  withDataDirOption,
  writePlan,
} from '../../../src/cli/cluster/plan.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { rejectUnsupported } from '../../../src/config/supported.ts'
import { formatDirectory } from '../../../src/broker/controller/format.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { skipWithout } from '../../support/platform.ts'

const NOTHING = { voters: undefined, port: undefined, set: [] }
const random = seededRandom(1)
let clock: VirtualClock
let fs: MemoryFileSystem

beforeEach(() => {
  clock = new VirtualClock()
  fs = new MemoryFileSystem({ defer: (run) => clock.endOfTurn(run), now: () => clock.now() })
})

function configOf(id: number) {
  const text = readFile(fs, settingsFile('/c', id))!.toString()
  const config = loadConfig({ file: { name: 'node', text }, strict: true })
  rejectUnsupported(config)
  expect(config.warnings).toEqual([])
  return config
}

test('plans three nodes with valid settings and replication factor 3 by default', () => {
  const plan = planFor(undefined, { ...NOTHING, set: ['num.partitions=6'] }, random)
  writePlan(fs, '/c', plan)
  expect(readPlan(fs, '/c')).toEqual(plan)
  const ports = [1, 2, 3].map((id) => configOf(id).listeners.map(({ port }) => port))
  expect(ports).toEqual([
    [9092, 9192],
    [9093, 9193],
    [9094, 9194],
  ])
  const config = configOf(2)
  expect(config.get('default.replication.factor')).toBe(3)
  expect(config.get('offsets.topic.replication.factor')).toBe(3)
  expect(config.get('min.insync.replicas')).toBe(2)
  expect(config.get('num.partitions')).toBe(6)
})

test('an added node is a broker-only node and is kept on the next start', () => {
  const plan: ClusterPlan = { ...planFor(undefined, { ...NOTHING, port: 5000 }, random), nodes: 4 }
  writePlan(fs, '/c', planFor(plan, NOTHING, random))
  expect(configOf(4).get('process.roles')).toEqual(['broker'])
  expect(configOf(4).get('controller.quorum.voters')).toHaveLength(3)
  expect(configOf(4).listeners.map(({ port }) => port)).toEqual([5003])
})

test('rejects a changed voter count, a port range that overflows, and a corrupt plan', () => {
  const plan = planFor(undefined, NOTHING, random)
  expect(() => planFor(plan, { ...NOTHING, voters: 5 }, random)).toThrow('samsa cluster add')
  expect(() => planFor(plan, { ...NOTHING, port: 65_500 }, random)).toThrow('--port')
  writeFile(fs, '/cluster.json', Buffer.from('{"nodes": 3'))
  expect(() => readPlan(fs, '/')).toThrow('cluster.json is corrupt')
})

test('rejects an invalid setting before writing it, and warns about a misspelled key', () => {
  const planned = (set: string) => planFor(undefined, { ...NOTHING, set: [set] }, random)
  expect(() => checkPlan(planned('num.partitions=x'), '/c')).toThrow(
    "Invalid value 'x' for num.partitions (from --set)",
  )
  expect(() => checkPlan(planned('num.partitions'), '/c')).toThrow('expected key=value')
  expect(checkPlan(planned('num.partition=3'), '/c')).toEqual([
    expect.stringContaining('Did you mean num.partitions?'),
  ])
  expect(checkPlan(planned('num.partitions=3'), '/c')).toEqual([])
})

test('adds a shell-quoted --data-dir to suggested commands', (context) => {
  skipWithout(context, 'shell')
  const text = 'Node 2 does not run: samsa cluster restart 2 starts it.'
  expect(withDataDirOption(text, './samsa-cluster')).toBe(text)
  expect(withDataDirOption(text, "it's/ü 1")).toBe(
    "Node 2 does not run: samsa cluster restart 2 --data-dir 'it'\\''s/ü 1' starts it.",
  )
})

test('preserves backslashes in the properties file of a node', () => {
  const set = ['samsa.log.format=text', 'broker.rack=a\\b']
  writePlan(fs, '/c', planFor(undefined, { ...NOTHING, set }, random))
  expect(configOf(1).get('broker.rack')).toBe('a\\b')
})

test('moves a standalone data directory into the first node, even after an interruption', async () => {
  const clusterId = 'MkU3OEVBNTcwNTJENDM2Qk'
  formatDirectory({ fs, clock, random, directory: '/c', clusterId, nodeId: 7 })
  fs.mkdir('/c/orders-0')
  writeFile(fs, '/c/orders-0/00000000000000000000.log', Buffer.from('x'))
  const plan = { ...planFor(undefined, NOTHING, random), ...planOfNode(fs, '/c')! }
  expect(plan).toMatchObject({ first: 7, clusterId, growing: 'files' })
  const before = fs.readdir('/c').toSorted()
  // Simulate a crash after the first directory entry was moved.
  fs.mkdir('/c/node7')
  fs.rename('/c/meta.properties', '/c/node7/meta.properties')
  await moveIntoNode(fs, '/c', plan, () => writePlan(fs, '/c', plan))
  expect(fs.readdir('/c/node7').toSorted()).toEqual(before)
  expect(readFile(fs, '/c/node7/orders-0/00000000000000000000.log')!.toString()).toBe('x')
  expect(configOf(8).listeners[0]!.port).toBe(9093)
})

test.each(['/Doe, John/p', 'C:\\new\\temp\\u0041', '/a%2Cb', '/100%2C, or so', '/a\rb', '/Jürgen'])(
  'a node of the cluster in %j stores its data in that directory',
  (directory) => {
    const text = settingsOf(planFor(undefined, NOTHING, random), directory, 1)
    const { logDirectories } = loadConfig({ file: { name: 'node1.properties', text } })
    expect(logDirectories).toEqual([path.resolve(directory, 'node1')])
  },
)

test('only a file: entry of log.dirs with an encoded comma is decoded', () => {
  const set = ['log.dirs=file:/a%2C b, file:/c%25,/d%2Ce', 'cordoned.log.dirs=file:/a%2C b']
  expect(loadConfig({ set }).logDirectories).toEqual(['/a, b', 'file:/c%25', '/d%2Ce'])
})
