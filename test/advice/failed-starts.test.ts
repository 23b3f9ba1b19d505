// Makes a start fail, applies each remedy that the message prints, and starts again.
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { createDirectory } from '../../storage/fs/durable-directory.ts'
import { readFile, writeFile } from '../../storage/fs/whole-file.ts'
import { append, createTopic, read } from '../support/requests.ts'
import { type Layout, Setup } from './layouts.ts'
import { Machine } from './machine.ts'

/** `cause` returns anything that its remedies need. */
type Remedy = (scene: { node: Setup; controller: Setup; message: string; caused }) => unknown

interface Row {
  /** The file that creates the StartFailure, and a name for that place. */
  failure: `${string}.ts: ${string}`
  layouts?: Layout[]
  cause(node: Setup, controller: Setup): unknown
  /** Each key is a quote from the message. */
  remedies: Record<string, Remedy>
}

const NOT_FOLLOWED = {
  'The message describes damage, and has no remedy': [
    'load.ts: unreadable metadata',
    'load.ts: inconsistent metadata',
    'load.ts: another directory ID',
    'other-directories.ts: no usable directory',
    'fatal-failure.ts: failed while starting',
  ],
  'Its message and remedies are those of the row "in use"': [
    'data-directory.ts: in use, before a start in the background',
  ],
  'The remedy needs Apache Kafka': ['load.ts: unsupported metadata'],
  'The remedy starts several processes': ['format.ts: directory of a cluster'],
  'test/broker/cluster/cluster-id.test.ts follows the remedy': [
    'cluster-id.ts: another cluster ID',
    'cluster-id.ts: denied',
  ],
  'test/broker/cluster/second-start.test.ts follows the remedy': [
    'registration.ts: newer metadata',
  ],
  'test/storage/directory/erase.test.ts follows the remedy': ['format.ts: interrupted reset'],
  'It ends a mirror, not a start': ['mirror-target.ts: memory limit'],
}

const BROKERS: Layout[] = ['plain', 'container', 'kafka-home 3', 'kafka-home 4', 'cluster']
const VOTERS = '1@localhost:9093,2@localhost:9193'
const CONTROLLERS = { 'kafka-home 3': 'zookeeper', cluster: 'controller' }

/** Like ZooKeeper, the server closes a connection that sends a Kafka request. */
const occupy = (port: number) => (node: Setup) =>
  node.machine.network.listen({ host: 'localhost', port }, (socket) => ({
    bytes: () => socket.destroy(),
    drained: () => undefined,
    closed: () => undefined,
  }))

async function stopServer({ node, caused }) {
  const closed = caused.close()
  await node.machine.pass(100)
  await closed
}

const STOP_PROCESS = { 'Stop the process': stopServer }
const logDirs =
  (paths: string): Remedy =>
  ({ node }) =>
    node.set('log.dirs', paths)
const dataDir: Remedy = ({ node }) => (node.flags = { set: ['log.dirs=/new'] })
const startController: Remedy = ({ controller }) => controller.start()
const stopController = (_: Setup, controller: Setup) => controller.running.stop()
const idKey = ({ layout }: Setup) => (layout === 'kafka-home 3' ? 'broker.id' : 'node.id')

function putFile({ machine }: Setup, directory: string, name: string, text: string) {
  createDirectory(machine.fs, directory)
  writeFile(machine.fs, `${directory}/${name}`, Buffer.from(text))
}

const afterTwoDirectories = (next: string) => async (node: Setup) => {
  await node.set('log.dirs', '/data,/second').start()
  createTopic(node.machine.link(), 'orders', { partitions: 2 })
  for (const partition of [0, 1]) append(node.machine.link(), 'orders', ['a'], partition)
  await node.machine.pass(2000)
  await node.running.stop()
  node.set('log.dirs', next)
}

const keepingRecords =
  (remedy: Remedy): Remedy =>
  async (scene) => {
    await remedy(scene)
    const broker = await scene.node.start()
    for (const partition of [0, 1])
      expect(read(scene.node.machine.link(), 'orders', { partition })).toEqual(['a'])
    await broker.stop()
  }

const failWith = (code: 'EACCES' | 'EMFILE' | 'ENOSPC', part: string) => (node: Setup) =>
  node.machine.fs.decide(({ kind, path }) =>
    kind === 'open' && path.includes(part) ? { kind: 'fail', code } : undefined,
  )
const endFaults: Remedy = ({ node }) => node.machine.fs.decide(() => undefined)

function startTwin(node: Setup, directory: string) {
  const twin = new Setup(node.machine, node.layout, directory)
  twin.flags = { port: 9192 }
  return twin.start()
}

const ROWS: Row[] = [
  {
    failure: 'start-failures.ts: port taken',
    layouts: BROKERS,
    cause: occupy(9092),
    remedies: { ...STOP_PROCESS, '--port 0': ({ node }) => (node.flags = { port: 0 }) },
  },
  {
    failure: 'start-failures.ts: port taken',
    layouts: ['container', 'kafka-home 3 with KRaft', 'kafka-home 4', 'controller'],
    cause: occupy(9093),
    remedies: {
      'change the port in'({ node, message }) {
        for (const [, name] of message.matchAll(/`(.+?)`/g)) node.change(name, '9093', '9193')
        expect(Object.values(node.settings).join()).not.toContain('9093')
      },
    },
  },
  {
    failure: 'start-failures.ts: port taken',
    layouts: ['zookeeper'],
    cause: occupy(2181),
    remedies: {
      ...STOP_PROCESS,
      async 'change the port in'({ node, message }) {
        const [own, ofBroker] = message.matchAll(/`(.+?)`/g)
        node.change(own[1], '2181', '2182')
        await node.start()
        const broker = new Setup(node.machine, 'kafka-home 3', '/broker')
        broker.change(ofBroker[1], '2181', '2182')
        await broker.startAndStop()
        await node.running.stop()
      },
    },
  },
  {
    failure: 'start-failures.ts: registration',
    layouts: ['kafka-home 3', 'cluster'],
    cause: (node) => startTwin(node, '/twin'),
    remedies: {
      'Stop that broker': ({ caused }) => caused.stop(),
      'an empty data directory'({ node, message }) {
        node.change(/its own (\S+)/.exec(message)[1], /.+/, '7')
        node.set('log.dirs', '/new')
      },
    },
  },
  {
    failure: 'start-failures.ts: registration',
    layouts: ['cluster'],
    cause: (node, controller) => node.startAndStop().then(() => controller.running.stop()),
    remedies: { 'each controller is running': startController },
  },
  {
    failure: 'start-failures.ts: open files',
    cause: failWith('EMFILE', '__cluster_metadata'),
    remedies: { 'Raise the limit': endFaults },
  },
  {
    failure: 'start-failures.ts: full disk',
    cause: failWith('ENOSPC', '__cluster_metadata'),
    remedies: { 'Free some space': endFaults },
  },
  {
    failure: 'start-failures.ts: files of another user',
    cause: failWith('EACCES', '__cluster_metadata'),
    remedies: { 'not writable by this user': endFaults, 'Change the owner of its': endFaults },
  },
  {
    failure: 'data-directory.ts: unusable',
    cause: failWith('EACCES', '/data'),
    remedies: { 'Change its owner': endFaults, '--data-dir': dataDir },
  },
  {
    failure: 'data-directory.ts: in use',
    cause: (node) => startTwin(node, '/data'),
    remedies: { 'Stop that broker': ({ caused }) => caused.stop(), '--data-dir': dataDir },
  },
  {
    failure: 'cluster-id.ts: no controller',
    layouts: ['cluster'],
    cause: stopController,
    remedies: { 'each controller is running': startController },
  },
  {
    failure: 'cluster-id.ts: no stand-in',
    layouts: ['kafka-home 3'],
    cause: stopController,
    remedies: { "Run this folder's zookeeper-server-start": startController },
  },
  {
    failure: 'cluster-id.ts: no stand-in',
    layouts: ['kafka-home 3'],
    cause: (node, controller) => controller.running.stop().then(() => occupy(2181)(node)),
    remedies: {
      async "real ZooKeeper, stop it and run this folder's zookeeper-server-start"(scene) {
        expect(scene.node.machine.lines.join()).toMatch(/Waiting .* real ZooKeeper/)
        await stopServer(scene)
        await scene.controller.start()
      },
    },
  },
  {
    failure: 'claimed-node.ts: another cluster',
    layouts: ['kafka-home 3'],
    async cause(node, controller) {
      await node.startAndStop()
      await controller.running.stop()
      await controller.set('dataDir', '/new').start()
    },
    remedies: {
      'restore it': ({ controller }) =>
        controller.running.stop().then(() => controller.set('dataDir', '/controller').start()),
      'delete /data': ({ node }) => node.machine.fs.rename('/data', '/trash'),
    },
  },
  {
    failure: 'cluster.ts: no voters',
    layouts: ['container', 'kafka-home 4'],
    cause(node) {
      delete node.settings.KAFKA_CONTROLLER_QUORUM_VOTERS
      node.set('controller.quorum.bootstrap.servers', 'localhost:9093,localhost:9193')
    },
    remedies: {
      'Set controller.quorum.voters': ({ node }) =>
        node.set('controller.quorum.voters', '1@localhost:9093'),
    },
  },
  {
    failure: 'format.ts: another node',
    layouts: ['plain', 'kafka-home 3', 'cluster'],
    cause: (node) => node.startAndStop().then(() => node.set(idKey(node), '7')),
    remedies: {
      'Choose another directory': logDirs('/new'),
      'change broker.id or node.id': ({ node, message }) =>
        node.change(idKey(node), '7', /to (\d+)\.$/.exec(message)[1]),
    },
  },
  {
    failure: 'format.ts: unknown files',
    cause: (node) => putFile(node, '/data', 'notes.txt', ''),
    remedies: { 'Choose an empty directory': logDirs('/new') },
  },
  {
    failure: 'format.ts: ZooKeeper mode',
    layouts: ['plain', 'kafka-home 3'],
    cause: (node) => putFile(node, '/data', 'meta.properties', 'version=0\nbroker.id=0\n'),
    remedies: { 'Use an empty directory': logDirs('/new') },
  },
  {
    failure: 'load.ts: other voters',
    layouts: ['container', 'kafka-home 3 with KRaft'],
    async cause(node) {
      const peer = new Setup(node.machine, 'controller', '/peer').set('node.id', '2')
      for (const key of ['listeners', 'advertised.listeners']) peer.change(key, '9093', '9193')
      await Promise.all(
        [node, peer].map((one) => one.set('controller.quorum.voters', VOTERS).start()),
      )
      await node.running.stop()
      node.set('controller.quorum.voters', '1@localhost:9093')
    },
    remedies: { 'the original voters': ({ node }) => node.set('controller.quorum.voters', VOTERS) },
  },
  {
    failure: 'load.ts: other voters',
    layouts: ['kafka-home 3'],
    cause: (node) => node.startAndStop().then(() => node.set('zookeeper.connect', '')),
    remedies: { 'an empty log.dirs': logDirs('/new') },
  },
  {
    failure: 'load.ts: missing directory',
    cause: afterTwoDirectories('/data'),
    remedies: {
      'List all directories': keepingRecords(logDirs('/data,/second')),
      'an empty directory in place of a lost one': logDirs('/data,/new'),
    },
  },
  {
    failure: 'inspect-directory.ts: no metadata',
    cause: afterTwoDirectories('/second'),
    remedies: {
      'list all of them': keepingRecords(logDirs('/second,/data')),
      'use an empty data directory': dataDir,
    },
  },
  {
    failure: 'other-directories.ts: no metadata',
    cause: afterTwoDirectories('/new,/second'),
    remedies: {
      'add it to log.dirs': keepingRecords(logDirs('/new,/second,/data')),
    },
  },
  {
    failure: 'other-directories.ts: no metadata',
    async cause(node) {
      await afterTwoDirectories('/data,/second')(node.set('metadata.log.dir', '/metadata'))
      node.set('metadata.log.dir', '/new')
    },
    remedies: {
      'metadata.log.dir instead only if it has no other partitions': keepingRecords(({ node }) =>
        node.set('metadata.log.dir', '/metadata'),
      ),
    },
  },
  {
    failure: 'other-directories.ts: another node',
    async cause(node) {
      for (const path of ['/data', '/second']) await node.set('log.dirs', path).startAndStop()
      node.set('log.dirs', '/data,/second')
    },
    remedies: { 'Remove it from log.dirs': logDirs('/data') },
  },
  {
    failure: 'other-directories.ts: copy',
    async cause(node) {
      await node.startAndStop()
      putFile(
        node,
        '/copy',
        'meta.properties',
        String(readFile(node.machine.fs, '/data/meta.properties')),
      )
      node.set('log.dirs', '/data,/copy')
    },
    remedies: { 'Remove one of them': logDirs('/data') },
  },
]

async function prepare(layout: Layout) {
  const machine = new Machine()
  const controller: Setup =
    CONTROLLERS[layout] && new Setup(machine, CONTROLLERS[layout], '/controller')
  await controller?.start()
  return {
    node: new Setup(machine, layout).set('initial.broker.registration.timeout.ms', '15000'),
    controller,
  }
}

for (const row of ROWS) {
  for (const layout of row.layouts ?? ['plain']) {
    test.each(Object.entries(row.remedies))(
      `${row.failure} (${layout}) ends with "%s"`,
      async (quote, remedy) => {
        const { node, controller } = await prepare(layout)
        const caused = await row.cause(node, controller)
        const { message, stack } = await node.start().then(
          () => new Error('It started'),
          (error) => error,
        )
        expect(message, message).toContain(quote)
        expect(stack).toContain(row.failure.split(':')[0])
        await remedy({ node, controller, message, caused })
        await node.startAndStop()
      },
    )
  }
}

test.each<Layout>(['kafka-home 3', 'cluster'])(
  'an unclean restart waits for its own session, as long as it says (%s)',
  async (layout) => {
    const { node, controller } = await prepare(layout)
    const { lines, clock } = node.machine
    // Only the controller's value applies.
    await node.set('broker.session.timeout.ms', '4000').start()
    await controller.running.stop()
    await node.running.stop()
    node.machine.fs.unlink(`${node.running.dataDirectory}/.kafka_cleanshutdown`)
    await controller.start()
    const startedAt = clock.now()
    await node.start()
    expect(lines.join()).not.toContain('another broker')
    const [, seconds] = /earlier session.* (\d+) seconds/.exec(lines.join())
    // A registration is retried every second.
    expect(clock.now() - startedAt).toBeLessThan((Number(seconds) + 2) * 1000)
  },
)

test('each failure of a start has either a row or a reason why it has none', () => {
  const source = join(import.meta.dirname, '../../src')
  const paths = readdirSync(join(source, 'broker'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => join('broker', path))
  const places = [...paths, 'config/data-directory.ts'].flatMap((path) =>
    Array.from(readFileSync(join(source, path), 'utf8').matchAll(/new StartFailure\(/g), () =>
      basename(path),
    ),
  )
  const listed = [
    ...new Set(ROWS.map(({ failure }) => failure)),
    ...Object.values(NOT_FOLLOWED).flat(),
  ]
  expect(listed.map((failure) => failure.split(':')[0]).toSorted()).toEqual(places.toSorted())
})

test('a copy of the file of kafka-home 4 warns of its own cluster, and joins as advised', async () => {
  const { node } = await prepare('kafka-home 4')
  const { clusterId } = await node.start()
  const { lines } = node.machine
  expect(lines.join()).not.toContain('separate cluster')
  const copy = new Setup(node.machine, 'kafka-home 4', '/copy').set('node.id', '2')
  for (const key of ['listeners', 'advertised.listeners']) copy.change(key, /:909/g, ':919')
  await copy.startAndStop()
  const warning = lines.splice(0).find((line) => line.includes('separate cluster'))
  const [, roles, listener] = /set process.roles=(\w+), remove (\w+) from .* empty/.exec(warning)
  copy.set('process.roles', roles).set('log.dirs', '/empty')
  for (const key of ['listeners', 'advertised.listeners'])
    copy.change(key, new RegExp(`,${listener}:[^,]+`), '')
  expect((await copy.start()).clusterId).toBe(clusterId)
  expect(lines.join()).not.toContain('separate cluster')
})
