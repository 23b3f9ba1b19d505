import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { DescribeUserScramCredentials } from '../../../protocol/api/50-describe-user-scram-credentials.ts'
import { storage } from '../../../src/cli/storage/command.ts'
import { isFeatureSupported } from '../../../src/broker/controller/features.ts'
import { loadDirectory } from '../../../src/broker/controller/load.ts'
import { saltedPassword } from '../../../src/security/scram.ts'
import { securedNetwork } from '../../../src/security/secured-network.ts'
import { readMetaProperties } from '../../../storage/directory/identity.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { fakeContext } from '../fake-context.ts'

const ID = 'MkU3OEVBNTcwNTJENDM2Qk'
const FILE = '/server.properties'
const FORMAT = ['format', '-t', ID, '-c', FILE]

function prepared(more = '') {
  const context = fakeContext()
  context.addFile(FILE, `node.id=4\nlog.dirs=/a\n${more}`)
  return context
}

test('random-uuid prints an ID that format accepts', async () => {
  const context = prepared()
  await storage(context, ['random-uuid'])
  const id = context.printed.out.trim()
  expect(id).toMatch(/^[A-Za-z0-9_-]{22}$/)
  expect(await storage(context, ['format', '-t', id, '-c', FILE])).toBe(0)
  const properties = readFile(context.fs, '/a/meta.properties')!.toString()
  expect(properties).toContain(`cluster.id=${id}\n`)
  expect(properties).toContain('node.id=4\n')
})

test('format leaves a directory alone that another process has locked', async () => {
  const context = prepared()
  context.fs.mkdir('/a')
  const lock = await context.fs.lock('/a')
  await expect(storage(context, FORMAT)).rejects.toThrow('Another process is using /a')
  expect(context.fs.readdir('/a')).toEqual([])
  lock!.release()
  expect(await storage(context, FORMAT)).toBe(0)
  expect(await context.fs.isHeld('/a')).toBe(false)
})

test('only one of two simultaneous formats writes the directory', async () => {
  const context = prepared()
  const outcomes = await Promise.allSettled([storage(context, FORMAT), storage(context, FORMAT)])
  expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected'])
})

test('info describes the directories and exits with 1 if it finds problems', async () => {
  const context = prepared('log.dirs=/b,/a\n')
  expect(await storage(context, ['info', '-c', FILE])).toBe(1)
  expect(context.printed.out).toBe('Found problems:\n  /a does not exist\n  /b does not exist\n\n')
  const one = prepared()
  await storage(one, FORMAT)
  one.printed.out = ''
  expect(await storage(one, ['info', '-c', FILE])).toBe(0)
  expect(one.printed.out).toMatch(
    /^Found log directory:\n {2}\/a\n\nFound metadata: \{cluster\.id=\S+, directory\.id=\S+, node\.id=4, version=1\}\n\n$/,
  )
})

test('rejects a formatted directory, or skips it with --ignore-formatted', async () => {
  const context = prepared()
  await storage(context, FORMAT)
  const before = readFile(context.fs, '/a/meta.properties')
  await expect(storage(context, FORMAT)).rejects.toThrow(
    /^Log directory \/a is already formatted\. Use --ignore-formatted/,
  )
  expect(await storage(context, [...FORMAT, '--ignore-formatted'])).toBe(0)
  expect(context.printed.out).toMatch(/\nAll of the log directories are already formatted\.\n$/)
  expect(readFile(context.fs, '/a/meta.properties')).toEqual(before)
})

const CONTROLLER =
  'listeners=PLAINTEXT://:9092,CONTROLLER://:9093\ncontroller.listener.names=CONTROLLER\n'
const FIRST_VOTERS = '/a/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint'

test('--standalone writes the initial voters of a dynamic quorum', async () => {
  const context = prepared(CONTROLLER)
  await storage(context, [...FORMAT, '--standalone', '--release-version', '3.9'])
  expect(context.fs.stat(FIRST_VOTERS)).toBeDefined()
  expect(context.printed.out).toBe(
    'Bootstrap metadata: BootstrapMetadata(records=[ApiMessageAndVersion(FeatureLevelRecord(' +
      "name='metadata.version', featureLevel=21) at version 0)], metadataVersionLevel=21, " +
      'source=format command)\n' +
      'Formatting dynamic metadata voter directory /a with metadata.version 3.9-IV0.\n',
  )
})

test('--initial-controllers sets the directory ID', async () => {
  const context = prepared(CONTROLLER)
  const directoryId = 'dG9waWMtaWQtMTIzNDU2Nw'
  await storage(context, [...FORMAT, '-I', `4@localhost:9093:${directoryId}`])
  expect(context.fs.stat(FIRST_VOTERS)).toBeDefined()
  expect(readFile(context.fs, '/a/meta.properties')!.toString()).toContain(
    `directory.id=${directoryId}\n`,
  )
})

test('a feature level or a release selects the metadata version', async () => {
  for (const [words, name] of [
    [[], '4.4-IV2'],
    [['--feature', 'metadata.version=20', '-f', 'transaction.version=0'], '3.8-IV0'],
    [['-r', '3.7'], '3.7-IV4'],
    [['-r', '3.9-IV0', '-N'], '3.9-IV0'],
    [['-N', '-f', 'kraft.version=1'], '4.4-IV2'],
  ] as const) {
    const context = prepared()
    await storage(context, [...FORMAT, ...words])
    expect(context.printed.out).toContain(
      `Formatting metadata directory /a with metadata.version ${name}.`,
    )
  }
})

test.each(['3.3', '3.9', '4.0', '4.1', '4.2', '4.3', '4.4'])(
  'release %s enables its features, or the error names the unsupported one',
  async (release) => {
    const context = prepared()
    await storage(context, ['version-mapping', '-r', release])
    const levels = [...context.printed.out.matchAll(/^(\S+)=(\d+)/gm)]
      .map(([, name, level]) => [name!, Number(level)] as const)
      .filter(([name]) => name !== 'kraft.version')
    const missing = levels.find(([name, level]) => !isFeatureSupported(name, level))
    const formatted = storage(context, [...FORMAT, '-r', release])
    if (missing !== undefined) {
      await expect(formatted).rejects.toThrow(`has ${missing.join(' ')}, and this version of Samsa`)
      return
    }
    await formatted
    const records = context.printed.out.matchAll(/name='(\S+)', featureLevel=(\d+)/g)
    expect(new Map([...records].map(([, name, level]) => [name, Number(level)]))).toEqual(
      new Map(levels.filter(([, level]) => level > 0)),
    )
  },
)

test('stores feature levels in the bootstrap metadata, sorted by name', async () => {
  const context = prepared()
  await storage(context, [...FORMAT, '-r', '3.9', '-f', 'transaction.version=2'])
  expect(context.printed.out).toMatch(
    /'metadata.version', featureLevel=21\).*'transaction.version', featureLevel=2\)/,
  )
  const identity = { clusterId: ID, nodeId: 4, directoryId: ID }
  const { bootstrapRecords } = loadDirectory(context.fs, '/a', identity, {})
  expect(bootstrapRecords.map(({ value }) => value)).toMatchObject([
    { name: 'metadata.version', featureLevel: 21 },
    { name: 'transaction.version', featureLevel: 2 },
  ])
})

test.each([
  [['format', '-c', FILE], /requires --cluster-id/],
  [['format', '-t', ID], /Missing option --config/],
  [
    [...FORMAT, '-r', '3.2'],
    /^Unknown metadata\.version '3\.2'\. Supported .*: 3\.3-IV3, .*, 4\.4-IV2$/,
  ],
  [[...FORMAT, '-r', '4.5-IV0'], /^Unknown metadata\.version '4\.5-IV0'/],
  [[...FORMAT, '-r', '3.9', '-f', 'metadata.version=21'], /^Use --release-version instead/],
  [[...FORMAT, '-f', 'x'], /Invalid value 'x' for --feature/],
  [
    [...FORMAT, '-f', 'x=1'],
    /^Unsupported feature: x\. Supported features are: eligible\..*version$/,
  ],
  [[...FORMAT, '-f', 'transaction.version=3'], /expected a level from 0 to 2/],
  [[...FORMAT, '-f', 'kraft.version=1'], /^Cannot set kraft\.version to 1 without one of --stand/],
  [
    [...FORMAT, '-r', '3.9', '-f', 'eligible.leader.replicas.version=1'],
    /depends on metadata\.version level 23/,
  ],
  [[...FORMAT, '-r', '3.4', '-S', 'SCRAM-SHA-256=[name=a,password=b]'], /^SCRAM is only supported/],
  [
    [...FORMAT, '-I', '5@b:1:AAAAAAAAAAAAAAAAAAAAAA'],
    /each controller once and include this node, 4/,
  ],
  [[...FORMAT, '-I', '4@b:1'], /expected ID@HOST:PORT:DIRECTORY-ID/],
  [[...FORMAT, '-s', '-N'], /Use only one of/],
  [['destroy'], /Unknown action 'destroy'/],
  [['version-mapping', '-r', '4.5'], /^Unknown metadata\.version '4\.5'.* 4\.5-IV0$/],
  [['feature-dependencies'], /requires --feature/],
  [
    ['feature-dependencies', '-f', 'share.version=9'],
    /^Feature level 9 is not supported for feature share/,
  ],
  [['feature-dependencies', '-f', 'x=1'], /^Unknown feature: x$/],
  [['feature-dependencies', '-f', 'metadata.version=77'], /^Unknown metadata\.version 77$/],
] as [string[], RegExp][])('rejects %j with exit code 1', async (words, sentence) => {
  const rejected = storage(prepared(), words)
  await expect(rejected).rejects.toThrow(sentence)
  await expect(rejected).rejects.toMatchObject({ exitCode: 1 })
})

// The expected text is the output of Apache Kafka 4.4.0.
test('version-mapping and feature-dependencies print the levels of releases', async () => {
  const context = prepared()
  await storage(context, ['version-mapping'])
  await storage(context, ['version-mapping', '-r', '4.0'])
  const requested = ['share.version=2', 'eligible.leader.replicas.version=1', 'metadata.version=34']
  await storage(context, ['feature-dependencies', ...requested.flatMap((text) => ['-f', text])])
  expect(context.printed.out).toBe(
    `metadata.version=33 (4.4-IV2)
kraft.version=1
transaction.version=2
group.version=1
eligible.leader.replicas.version=1
share.version=2
streams.version=1
metadata.version=25 (4.0)
kraft.version=1
transaction.version=2
group.version=1
eligible.leader.replicas.version=0
share.version=0
streams.version=0
share.version=2 has no dependencies.
eligible.leader.replicas.version=1 requires:
    metadata.version=23 (4.0-IV1)
metadata.version=34 (4.5-IV0) has no dependencies.
`,
  )
})

const MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule'

test('--add-scram creates users that can authenticate from the first start', async () => {
  const set = [
    'listeners=PLAINTEXT://localhost:9092,CLIENTS://localhost:9094',
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENTS:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512',
    ...['256', '512'].map(
      (bits) => `listener.name.clients.scram-sha-${bits}.sasl.jaas.config=${MODULE} required;`,
    ),
  ]
  const context = fakeContext()
  context.addFile(FILE, `node.id=1\nlog.dirs=${DATA}\n`)
  const salt = Buffer.from('a salt')
  const salted = saltedPassword('SCRAM-SHA-512', 'geheim', salt, 8192).toString('base64')
  const bob = `name=bob,iterations=8192,salt="${salt.toString('base64')}",saltedpassword="${salted}"`
  const users = ['SCRAM-SHA-256=[name=alice,password=a=b"c]', `SCRAM-SHA-512=[${bob}]`]
  await storage(context, [...FORMAT, ...users.flatMap((user) => ['--add-scram', user])])
  const bench = await BrokerHarness.start({
    set,
    prepare: (fs) => {
      fs.mkdir(DATA)
      for (const name of context.fs.readdir(DATA))
        writeFile(fs, `${DATA}/${name}`, readFile(context.fs, `${DATA}/${name}`)!)
    },
  })
  const link = bench.link()
  const { results } = link.sendRequest(DescribeUserScramCredentials, 0, { users: null })
  expect(results.map(({ user, credentialInfos }) => [user, ...credentialInfos])).toEqual([
    ['alice', { mechanism: 1, iterations: 4096 }],
    ['bob', { mechanism: 2, iterations: 8192 }],
  ])
  const logIn = (mechanism, user, password) => logsIn(bench, { mechanism, user, password })
  expect(logIn('SCRAM-SHA-256', 'alice', 'a=b"c')).toBe(true)
  expect(logIn('SCRAM-SHA-512', 'bob', 'geheim')).toBe(true)
  expect(logIn('SCRAM-SHA-256', 'alice', 'ab')).toBe(false)
  await bench.stop()
})

function logsIn(bench: BrokerHarness, login) {
  const around = { clock: bench.clock, random: seededRandom(5) }
  const by = { tls: undefined, login: { ...login, isToken: false } }
  const network = securedNetwork(bench.network, by, around)
  const events = { bytes: () => {}, drained: () => {}, closed: () => {} }
  let isIn = false
  network.connect({ host: 'localhost', port: 9094 }, events, (result) => {
    isIn = !(result instanceof Error)
  })
  bench.advance(200)
  return isIn
}

test.each([
  ['alice', /expected SCRAM-SHA-256=\[.*\] or SCRAM-SHA-512=\[name=NAME/],
  ['SCRAM-SHA-1=[name=a,password=hidden]', /expected SCRAM-SHA-256/],
  ['SCRAM-SHA-256=[password=hidden]', /name=NAME is missing/],
  ['SCRAM-SHA-256=[name=a]', /password=PASSWORD or saltedpassword=BASE64/],
  ['SCRAM-SHA-256=[name=a,saltedpassword=aaaa]', /needs salt=BASE64/],
  ['SCRAM-SHA-256=[name=a,salt=hidden!,password=hidden]', /salt is not valid base64/],
  ['SCRAM-SHA-256=[name=a,password=hidden,iterations=9]', /an integer from 4096 to 16384/],
  ['SCRAM-SHA-256=[name=a;password=hidden]', /needs password=PASSWORD.*commas/],
  ['SCRAM-SHA-256=[name=a password=hidden,saltedpassword=aaaa]', /needs salt=BASE64/],
  ['SCRAM-SHA-256=[name=a,iterations=8192 password=hidden]', /an integer from 4096 to 16384/],
  ['SCRAM-SHA-256=[name=a,password=hidden,hidden]', /with the keys name, password/],
])('rejects --add-scram %s without showing the password', async (user, sentence) => {
  const formatted = storage(prepared(), [...FORMAT, '--add-scram', user])
  await expect(formatted).rejects.toThrow(sentence)
  await expect(formatted).rejects.not.toThrow(/hidden/)
})

test.each(['my-cluster', '3f2b8c1e-5a47-4d09-9c6b-7e1f0a2d4b58', 'a b=c:#'])(
  'format accepts the cluster id %s',
  async (clusterId) => {
    const context = prepared()
    expect(await storage(context, ['format', '-t', clusterId, '-c', FILE])).toBe(0)
    expect(readMetaProperties(context.fs, '/a')).toMatchObject({ clusterId })
  },
)

test.each(['', ' a', 'a\nnode.id=9', 'a\\b', 'zürich'])(
  'format rejects the cluster id %j, which meta.properties would not preserve',
  async (clusterId) => {
    const context = prepared()
    await expect(storage(context, ['format', '-t', clusterId, '-c', FILE])).rejects.toThrow(
      'Invalid value',
    )
    expect(context.fs.stat('/a')).toBeUndefined()
  },
)

test('format removes the clean shutdown marker of deleted data', async () => {
  const context = prepared('log.dirs=/a,/b\n')
  const markers = ['/a/.kafka_cleanshutdown', '/b/.kafka_cleanshutdown']
  for (const marker of markers) context.addFile(marker, '{"version":0,"brokerEpoch":7}')
  expect(await storage(context, FORMAT)).toBe(0)
  for (const marker of markers) expect(context.fs.stat(marker)).toBeUndefined()
})

test('check reports a directory that the broker would reject, and changes nothing', async () => {
  const context = prepared()
  const check = () => storage(context, ['check', '-c', FILE])
  expect(await check()).toBe(0)
  expect(context.fs.stat('/a')).toBeUndefined()
  context.addFile('/a/server.log', '')
  await expect(check()).rejects.toThrow('contains server.log')
  context.fs.unlink('/a/server.log')
  await storage(context, FORMAT)
  expect(await check()).toBe(0)
  context.addFile('/a/meta.properties', 'version=0\nbroker.id=4\n')
  await expect(check()).rejects.toThrow('ZooKeeper mode')
})

test('--ignore-formatted warns of another cluster ID, and never gives a node two', async () => {
  const context = prepared()
  await storage(context, FORMAT)
  const again = ['format', '-t', 'other', '-c', FILE, '--ignore-formatted']
  expect(await storage(context, again)).toBe(0)
  expect(context.printed.error).toContain('Invalid cluster.id')
  context.addFile(FILE, 'node.id=4\nlog.dirs=/a,/b\n')
  await expect(storage(context, again)).rejects.toThrow('Invalid cluster.id')
  expect(readMetaProperties(context.fs, '/b')).toBeUndefined()
})

test('--standalone does not split a static quorum', async () => {
  const node =
    'process.roles=broker,controller\nlisteners=PLAINTEXT://:9092,CONTROLLER://:9093\n' +
    'controller.listener.names=CONTROLLER\ncontroller.quorum.voters=4@localhost:9093'
  const words = [...FORMAT, '--standalone']
  await expect(storage(prepared(`${node},5@localhost:9094`), words)).rejects.toThrow('conflicts')
  const alone = prepared(node)
  expect(await storage(alone, words)).toBe(0)
  expect(alone.printed.error).toBe('')
})

test.each(['config', 'config/kraft'])(
  'the quickstart formats %s without a warning',
  async (folder) => {
    const context = prepared(readFileSync(`${folder}/server.properties`, 'utf8'))
    expect(await storage(context, [...FORMAT, '--standalone'])).toBe(0)
    expect(context.printed.error).toBe('')
  },
)

test('--no-initial-controllers gives a controller a first snapshot, so that it can join later', async () => {
  const settings = [
    'process.roles=broker,controller',
    'controller.quorum.bootstrap.servers=localhost:9093',
    'listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
    'controller.listener.names=CONTROLLER',
  ]
  const context = prepared(settings.join('\n'))
  expect(await storage(context, [...FORMAT, '--no-initial-controllers'])).toBe(0)
  expect(context.fs.readdir('/a/__cluster_metadata-0')).toEqual([
    '00000000000000000000-0000000000.checkpoint',
  ])
})
