import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import { kafkaHome } from '../../../src/cli/kafka-home/command.ts'
import { configFiles } from '../../../src/cli/kafka-home/config-files.ts'
import { commandOfClass } from '../../../src/cli/kafka-tools/run-class.ts'
import { type CommandContext } from '../../../src/cli/shared/context.ts'
import { readText } from '../../../src/config/text-file.ts'
import { replicationFactorHint } from '../../../src/cli/shared/hints.ts'
import { SERVER_LOG_VARIABLE } from '../../../src/config/kafka-layout.ts'
import { standInAddress, usesStandIn } from '../../../src/config/kafka-layout.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { rejectUnsupported } from '../../../src/config/supported.ts'
import { zooKeeperNotice } from '../../../src/config/zookeeper.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { sampledTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { scratchDirectory } from '../../support/samsa-process.ts'
import { fakeContext } from '../fake-context.ts'

const create = (...words: string[]) => kafkaHome(fakeContext({ fs: nodeFileSystem() }), words)
const load = (text: string) => loadConfig({ file: { name: 'file', text } })
const classic = (more: string) => load(configFiles('3')['config/server.properties'] + more)

test('creates every shipped script, also for Windows, and never overwrites a file', () => {
  const home = scratchDirectory()
  expect(() => create(home, '--layout', '2')).toThrow('expected 3 or 4')
  create(home, '--layout', '3')
  for (const name of readdirSync('bin').filter((one) => one.endsWith('.sh'))) {
    expect(readdirSync(`${home}/bin`)).toContain(name)
    expect(readdirSync(`${home}/bin/windows`)).toContain(name.replace(/sh$/, 'bat'))
  }
  expect(() => create(home)).toThrow('nothing was written')
})

test.each(['connect-standalone.sh', 'zookeeper-shell.sh', 'windows/connect-distributed.bat'])(
  "keeps the user's own %s",
  (name) => {
    const home = scratchDirectory()
    mkdirSync(`${home}/bin/windows`, { recursive: true })
    writeFileSync(`${home}/bin/${name}`, 'own')
    expect(create(home, '--layout', '3')).toBe(0)
    expect(readFileSync(`${home}/bin/${name}`, 'utf8')).toBe('own')
    expect(readdirSync(`${home}/bin`)).toContain('connect-plugin-path.sh')
  },
)

test("ZooKeeper's scripts start and look for the same command", (context) => {
  skipWithout(context, 'shell')
  const home = path.join(scratchDirectory(), 'my kafka')
  create(home, '--layout', '3')
  writeFileSync(`${home}/bin/samsa`, 'console.log(process.argv.slice(2).join())')
  expect(String(execFileSync(`${home}/bin/zookeeper-server-start.sh`, ['a b']))).toBe(
    '__zookeeper,a b\n',
  )
  const stop = readFileSync(`${home}/bin/zookeeper-server-stop.sh`, 'utf8')
  expect(stop).toContain('samsa __zookeeper')
  expect(stop).not.toContain('samsa start')
})

test.each(['3', '4'] as const)('all servers of layout %s are valid and local', (layout) => {
  const texts = Object.values(configFiles(layout)).filter((text) => text.includes('log.dirs='))
  expect(texts).toHaveLength(layout === '3' ? 5 : 3)
  for (const config of texts.map(load)) {
    rejectUnsupported(config)
    expect(config.warnings).toEqual([])
    for (const { host } of config.listeners) expect(host).toBe('localhost')
  }
})

test.each([
  ['port=9095', 'localhost', 9095],
  ['port=9095\nlisteners=PLAINTEXT://:9093', 'localhost', 9093],
  ['listeners=PLAINTEXT://0.0.0.0:9093', '', 9093],
  ['listeners=PLAINTEXT://:9093\nadvertised.listeners=PLAINTEXT://lab:9093', '', 9093],
  [
    'listeners=A://:9093\nlistener.security.protocol.map=A:PLAINTEXT\ninter.broker.listener.name=A',
    'localhost',
    9093,
  ],
])('a broker with %j joins and listens on %j, port %i', (more, host, port) => {
  expect(classic(more).listeners).toMatchObject([{ host, port }])
  expect(usesStandIn(classic(more))).toBe(true)
})

test.each(['SSL', 'SASL_PLAINTEXT', 'SASL_SSL'])('a broker with %s does not join', (protocol) => {
  const config = classic(`listeners=PLAINTEXT://:9092,${protocol}://:9093`)
  expect(config.get('controller.quorum.voters')).toEqual([])
  expect(zooKeeperNotice(config)!.lines[0]).toContain('does not trust')
})

test("reads ZooKeeper's connection strings", () => {
  const parsed = ['a', ':1', 'a:1,b:2/kafka', '[::1]:2/x'].map((text) =>
    standInAddress(text, 'key'),
  )
  expect(parsed).toEqual(['a:2181', 'localhost:1', 'a:1', '[::1]:2'])
  for (const text of ['2181', 'a:b', 'a:70000'])
    expect(() => standInAddress(text, 'key')).toThrow('HOST:PORT')
})

test.each([
  ['kafka.tools.GetOffsetShell', 'get-offsets'],
  ['org.apache.kafka.tools.consumer.group.ConsumerGroupCommand', 'consumer-groups'],
  ['kafka.admin.TopicCommand', 'topics'],
  ['kafka.tools.ConsoleProducer', 'console-producer'],
  ['kafka.tools.DumpLogSegments', 'dump-log'],
])('runs the class %s as %s', (name, tool) => {
  expect(commandOfClass(name)).toEqual(['kafka', tool])
})

test.each(['kafka.tools.JmxTool', 'com.example.ConsoleProducer', ''])(
  'rejects the class %j',
  (name) => {
    expect(() => commandOfClass(name)).toThrow('Cannot run the Java class')
  },
)

test("a tutorial's steps with the shipped files lead to the command", () => {
  const shipped = readFileSync('config/server.properties', 'utf8')
  const advice = 'samsa kafka-home DIR --layout 3'
  expect(zooKeeperNotice(load(shipped))).toBeUndefined()
  expect(zooKeeperNotice(load(`${shipped}node.id=2`))!.lines[0]).toContain(advice)
  expect(() => load(`${shipped}broker.id=0`)).toThrow(advice)
  expect(() => readText(fakeContext(), '/config/kraft/reconfig-server.properties')).toThrow(advice)
})

test.each([
  [3, 1, 'samsa cluster start'],
  [5, 1, 'at most 1'],
  [5, 3, 'at most 3'],
])('advises on %i replicas with %i brokers', (factor, brokers, advice) => {
  const error = `The target replication factor of ${factor} cannot be reached because only ${brokers} broker(s)`
  expect(replicationFactorHint(error)).toContain(advice)
})

test('warns that log.dirs overrides log.dir', () => {
  expect(classic('log.dir=/tmp/1').warnings).toEqual([expect.stringContaining('Ignoring log.dir,')])
  expect(load('samsa.kafka.layout=3\nlog.dir=/tmp/1').warnings).toEqual([])
})

test('copies the reason for a failed start to server.log', async () => {
  const appended: string[][] = []
  const appendPrivateFile = (file: string, text: string): void => void appended.push([file, text])
  const machine = { appendPrivateFile } as CommandContext['machine']
  const context = fakeContext({ machine, environment: { [SERVER_LOG_VARIABLE]: '/server.log' } })
  await runCommand(context, ['start', '/missing.properties'])
  expect(context.printed.error).toContain('Cannot read /missing.properties')
  expect(appended).toEqual([['/server.log', context.printed.error]])
})

sampledTest(2).for(['3', '4'])(
  'the missing scripts of layout %s name an alternative',
  (layout, context) => {
    skipWithout(context, 'shell')
    const home = scratchDirectory()
    create(home, '--layout', layout)
    const run = (name: string) => spawnSync(`${home}/bin/${name}.sh`, ['x'], { encoding: 'utf8' })
    const failure = (text: string) => ({
      status: 127,
      stdout: '',
      stderr: expect.stringContaining(text),
    })
    expect(run('connect-standalone')).toMatchObject(failure("Apache Kafka's download"))
    if (layout === '3') expect(run('zookeeper-shell')).toMatchObject(failure('list-endpoints'))
    else expect(readdirSync(`${home}/bin`).join()).not.toContain('zookeeper')
  },
)

test("a missing script does not hide Apache Kafka's, which is later on the PATH", (context) => {
  skipWithout(context, 'shell')
  const [first, second, apache] = [scratchDirectory(), scratchDirectory(), scratchDirectory()]
  create(first)
  create(second)
  writeFileSync(`${apache}/connect-standalone.sh`, '#!/bin/sh\necho "$1"\n', { mode: 0o755 })
  const run = (...folders) => {
    const env = { PATH: [`${first}/bin`, `${second}/bin`, ...folders, process.env.PATH].join(':') }
    return spawnSync('connect-standalone.sh', ['a b'], { env, encoding: 'utf8' })
  }
  expect(run(apache)).toMatchObject({ status: 0, stdout: 'a b\n' })
  expect(run()).toMatchObject({ status: 127 })
})

test('-daemon returns only when the broker has deleted its starting file', (context) => {
  skipWithout(context, 'shell')
  const home = scratchDirectory()
  create(home)
  const broker = `const fs = require('fs'), file = process.env.STARTING_FILE_OF_SAMSA
    console.log(fs.existsSync(file)), fs.rmSync(file)`
  writeFileSync(`${home}/bin/samsa`, broker)
  execFileSync(`${home}/bin/kafka-server-start.sh`, ['-daemon', 'file'])
  expect(readFileSync(`${home}/logs/kafkaServer.out`, 'utf8')).toContain('true')
  expect(readdirSync(`${home}/logs`)).toEqual(['kafkaServer.out'])
})
