// Checks Samsa's commands, mirror, REST proxy and streams library against old, ZooKeeper-based
// releases of Apache Kafka. `--brokers=2.4.1,0.11.0.3` selects other releases. Releases before 1.0
// need Java 8 in /usr/lib/jvm, and are skipped without it.
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { stablePort } from '../../support/port.ts'
import { startProgram } from '../../support/program.ts'
import { reached, until } from '../../support/until.ts'
import { committedOffsets } from './single-requests.ts'
import { linesOf, samsa, startCounting, startNode } from './client-programs.ts'
import { mavenLibs } from './maven.ts'
import type { Check, Trial } from './trial.ts'

const PATIENCE_MS = 120_000
const RECORDS = ['a:x', 'b:y']

export const oldBrokers: Check = {
  name: 'old-brokers',
  about: 'the client negotiates versions with old brokers, and fails clearly if one is too old',
  async run(trial) {
    for (const version of (trial.settings.get('brokers') ?? '2.8.2,1.0.2').split(',')) {
      await trial.part(`Apache Kafka ${version}`, (part) => play(part, version))
    }
  },
}

async function play(trial: Trial, version: string): Promise<void> {
  const isAtLeast = (other: string) => version.localeCompare(other, 'en', { numeric: true }) >= 0
  const scala = isAtLeast('2.8') ? '2.13' : isAtLeast('2.0') ? '2.12' : '2.11'
  const java = isAtLeast('1.0') ? 'java' : findJava8()
  if (java === undefined) return trial.figure('skipped', 'it needs Java 8 in /usr/lib/jvm')
  const server = await startOldBroker(trial, version, scala, java)
  if (!isAtLeast('0.11')) {
    const failure = await samsa(['produce', 'input', '-b', server], 'a\n').catch(String)
    return trial.expect('the error names the oldest version', failure.includes('0.11'), failure)
  }
  await samsa(['produce', 'input', '-k', ':', '-b', server], RECORDS.join('\n'))
  trial.equal('produce and consume', await linesOf(server, 'input'), RECORDS)
  await restProxy(trial, server)
  await mirror(trial, server)
  for (const [processingGuarantee, oldest, error] of [
    ['at_least_once', '2.4', /ClientError: .*is (too old|older than).*/],
    ['exactly_once_v2', '2.5', /StreamsError: .*are older than Apache Kafka 2\.5.*/],
  ] as const) {
    const to = processingGuarantee
    await samsa(['produce', to, '-k', ':', '-b', server], 'first:0')
    const options = { bootstrapServers: server, from: 'input', to, processingGuarantee }
    const counting = startCounting(trial, options)
    if (!isAtLeast(oldest)) {
      const [line] = await counting.line(error, PATIENCE_MS)
      trial.figure(`streams, ${to}, fails with`, line)
      continue
    }
    let found: string[] = []
    await reached(PATIENCE_MS, async () => (found = await linesOf(server, to)).length >= 3)
    trial.equal(`streams, ${to}`, found, ['a:1', 'b:1', 'first:0'])
    trial.equal('it closes', await counting.stop(30_000), 0)
  }
}

async function restProxy(trial: Trial, server: string): Promise<void> {
  const port = `${await stablePort()}`
  startNode(trial, ['bin/samsa', 'rest-proxy', '-b', server, '--port', port])
  const call = (method: string, route: string, body?: unknown) =>
    fetch(`http://127.0.0.1:${port}${route}`, {
      method,
      headers: { 'content-type': 'application/vnd.kafka.v2+json' },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    })
  await until('the REST proxy', PATIENCE_MS, () =>
    call('GET', '/topics').then(Boolean, () => false),
  )
  const instance = '/consumers/readers/instances/one'
  await call('POST', '/consumers/readers', { name: 'one', 'auto.offset.reset': 'earliest' })
  await call('POST', `${instance}/subscription`, { topics: ['input'] })
  const offsets: number[] = []
  await reached(PATIENCE_MS, async () => {
    const records = (await (await call('GET', `${instance}/records`)).json()) as {
      offset: number
    }[]
    return offsets.push(...records.map(({ offset }) => offset)) >= RECORDS.length
  })
  trial.equal('a REST consumer reads', offsets, [0, 1])
  trial.expect('it commits', (await call('POST', `${instance}/offsets`)).ok)
  trial.expect('it leaves', (await call('DELETE', instance)).ok)
}

async function mirror(trial: Trial, server: string): Promise<void> {
  const port = `${await stablePort()}`
  const own = ['--port', port, '-d', trial.directory(), '--no-console']
  const mirroring = startNode(trial, ['bin/samsa', 'mirror', '--from', server, ...own])
  await mirroring.line(/Caught up/, PATIENCE_MS)
  const here = `127.0.0.1:${port}`
  trial.equal('the mirror has the records', await linesOf(here, 'input'), RECORDS)
  const topic = await samsa(['topics', 'describe', 'input', '-b', here])
  trial.expect("it has the source's retention", topic.includes('123456789'), topic)
  const offsets = await committedOffsets({ host: '127.0.0.1', port: Number(port) }, 'readers')
  trial.equal("it has the group's offset", [...offsets], [['input-0', 2]])
  await mirroring.kill()
}

function findJava8(): string | undefined {
  return globSync('/usr/lib/jvm/*/release')
    .filter((file) => readFileSync(file, 'utf8').includes('JAVA_VERSION="1.8'))
    .map((file) => path.join(path.dirname(file), 'bin', 'java'))[0]
}

/** Resolves with the address of the broker. */
async function startOldBroker(
  trial: Trial,
  version: string,
  scala: string,
  launcher: string,
): Promise<string> {
  const home = trial.directory()
  const pom = path.join(home, 'pom.xml')
  const dependency = (group: string, name: string, release: string) =>
    `<dependency><groupId>${group}</groupId><artifactId>${name}</artifactId>` +
    `<version>${release}</version></dependency>`
  writeFileSync(
    pom,
    '<project><modelVersion>4.0.0</modelVersion><groupId>samsa.test</groupId>' +
      '<artifactId>old-kafka</artifactId><version>1</version><dependencies>' +
      dependency('org.apache.kafka', `kafka_${scala}`, version) +
      dependency('org.slf4j', 'slf4j-log4j12', '1.7.30') +
      '</dependencies></project>',
  )
  const libs = path.join(mavenLibs(`old-kafka-${version}`, pom), '*')
  const logging = path.join(home, 'log4j.properties')
  writeFileSync(
    logging,
    'log4j.rootLogger=INFO,out\nlog4j.appender.out=org.apache.log4j.ConsoleAppender\n' +
      'log4j.appender.out.layout=org.apache.log4j.SimpleLayout\n',
  )
  const java = (name: string, ...words: string[]) => {
    const flags = ['-Xmx512m', '-XX:TieredStopAtLevel=1', '-Dzookeeper.admin.enableServer=false']
    const all = [...flags, `-Dlog4j.configuration=file:${logging}`, '-cp', libs, ...words]
    const program = startProgram(launcher, all, { logFile: path.join(home, `${name}.log`) })
    trial.after(() => program.kill())
    return program
  }
  const [zooKeeperPort, port] = [await stablePort(), await stablePort()]
  const zooKeeper = path.join(home, 'zookeeper.properties')
  const data = path.join(home, 'zookeeper')
  writeFileSync(
    zooKeeper,
    `dataDir=${data}\nclientPort=${zooKeeperPort}\nclientPortAddress=127.0.0.1\n`,
  )
  const main = 'org.apache.zookeeper.server.ZooKeeperServerMain'
  await java('zookeeper', main, zooKeeper).line(/binding to port/, PATIENCE_MS)
  const settings = [
    `zookeeper.connect=127.0.0.1:${zooKeeperPort}`,
    'zookeeper.session.timeout.ms=40000',
    `listeners=PLAINTEXT://127.0.0.1:${port}`,
    `log.dirs=${path.join(home, 'kafka')}`,
    'log.retention.ms=123456789',
    'log.cleaner.enable=false',
    'group.initial.rebalance.delay.ms=0',
    'transaction.state.log.min.isr=1',
    ...['offsets.topic', 'transaction.state.log'].flatMap((log) => [
      `${log}.num.partitions=1`,
      `${log}.replication.factor=1`,
    ]),
  ]
  const file = path.join(home, 'server.properties')
  writeFileSync(file, settings.join('\n'))
  await java('kafka', 'kafka.Kafka', file).line(/Kafka ?Server .*started/, PATIENCE_MS)
  return `127.0.0.1:${port}`
}
