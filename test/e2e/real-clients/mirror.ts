// Checks `samsa mirror` with Apache Kafka as its source, over SASL_SSL and as a read-only user.
// Java and kcat produce to the source. kcat consumes from both sides, and the record batches are
// compared byte for byte.
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { systemClock } from '../../../base/clock.ts'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import {
  connectClient,
  EARLIEST,
  fetchBatches,
  LATEST,
  topicOffsets,
} from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { ownCertificates } from '../../../src/security/local-ca.ts'
import { hostPort, startApache } from '../apache-kafka/apache.ts'
import type { Endpoint } from '../apache-kafka/cluster.ts'
import { apacheLibs } from '../apache-kafka/libs.ts'
import { stablePort } from '../../support/port.ts'
import { programOutput, startProgram } from '../../support/program.ts'
import { batchesIn } from '../../support/batches.ts'
import { reached, until } from '../../support/until.ts'
import { send, committedOffsets, createTopics, list } from './single-requests.ts'
import { requireKcat } from './prepare.ts'
import { JVM } from './toolbox.ts'
import type { Check, Trial } from './trial.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
const TOPICS = ['codecs', 'table', 'payments', 'bulk']
const BULK_RECORDS = 200_000
const PATIENCE_MS = 120_000

export const mirror: Check = {
  name: 'mirror',
  about: 'samsa mirror copies Apache Kafka, is killed, follows it, and leaves a directory to use',
  async run(trial) {
    requireKcat()
    const home = trial.directory()
    const { there, from } = await startSource(trial, home)
    await fill(there)
    const here = { host: '127.0.0.1', port: await stablePort() }
    const dataDir = path.join(home, 'copy')
    const words = ['bin/samsa', 'mirror', ...from, '-d', dataDir, '--no-console']
    const start = (name: string) => {
      const own = ['--port', String(here.port), '--refresh', '1s']
      const logFile = path.join(home, `${name}.log`)
      const program = startProgram(process.execPath, [...words, ...own], { logFile })
      trial.after(() => program.kill())
      return program
    }
    const endOfBulk = () =>
      endsOf(here, 'bulk').then(
        ([, end]) => end,
        () => 0,
      )

    const killed = start('killed')
    await until('the first records', PATIENCE_MS, async () => (await endOfBulk()) > 0)
    await killed.kill()
    const following = start('following')
    const [caughtUp] = await following.line(/Caught up.*/, PATIENCE_MS)
    trial.figure('after kill -9', caughtUp)
    await compare(trial, 'after kill -9', there, here)
    trial.equal(
      'committed offsets',
      [...(await committedOffsets(here, 'readers'))],
      [['payments-0', 7]],
    )
    trial.equal('settings', await settingsOf(here, 'table'), await settingsOf(there, 'table'))
    const rejection = await kcat(here, ['-P', '-t', 'codecs'], 'mine\n').catch(String)
    trial.expect('a local producer is refused', rejection.includes('Policy violation'), rejection)

    await change(there)
    const isSame = async () => (await logOf(here, 'codecs')) === (await logOf(there, 'codecs'))
    await reached(PATIENCE_MS, () => isSame().catch(() => false))
    await compare(trial, 'a topic that was made anew', there, here, ['codecs'])
    trial.equal('SIGTERM ends it', await following.stop(), 0)

    await kcat(there, ['-P', '-t', 'payments'], '0-later\n')
    const once = await programOutput(process.execPath, [...words, '--once'])
    trial.expect('--once copies the rest', once.includes('Copied: 4 topics, 1 record,'), once)
    const verdict = await programOutput(process.execPath, ['bin/samsa', 'log', 'verify', dataDir])
    trial.expect('samsa log verify', verdict.includes('no problems found'), verdict)
    const { bootstrap: served } = await trial.broker({ dataDir })
    await compare(trial, 'under samsa start', there, served, ['payments'])
    const printed = await transactions(served)
    trial.expect(
      'Java goes on with transactions in the copy',
      printed.includes('"seen":55,'),
      printed,
    )
    await limited(trial, [...words, '-d', path.join(home, 'limited'), '--once', '--json'])
  },
}

async function startSource(trial: Trial, home: string) {
  const { caCertificate, broker } = ownCertificates(['localhost', '127.0.0.1'], systemClock().now())
  const write = (name: string, text: string): string => {
    writeFileSync(path.join(home, name), text)
    return path.join(home, name)
  }
  const [port, safePort, controllerPort] = [
    await stablePort(),
    await stablePort(),
    await stablePort(),
  ]
  const listeners = `PLAINTEXT://127.0.0.1:${port},SAFE://127.0.0.1:${safePort}`
  const apache = await startApache({
    controllerPort,
    config: {
      listeners: `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
      'advertised.listeners': listeners,
      'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SAFE:SASL_SSL',
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.safe.plain.sasl.jaas.config': `${PLAIN} user_reader="secret";`,
      'listener.name.safe.ssl.keystore.type': 'PEM',
      'listener.name.safe.ssl.keystore.location': write('broker.pem', broker),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
      'log.retention.hours': '1000',
      'log.cleaner.backoff.ms': '100',
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
    },
  })
  trial.after(() => apache.stop())
  const there = { host: '127.0.0.1', port }
  // Grant Read and DescribeConfigs on topics, and Describe on groups.
  const creations = [
    [2, 3],
    [2, 10],
    [3, 8],
  ].map(([resourceType, operation]) => {
    const whom = { principal: 'User:reader', host: '*', permissionType: 3 }
    return { resourceType, resourceName: '*', resourcePatternType: 3, operation, ...whom }
  })
  await send(there, 'CreateAcls', 3, { creations })
  const login = [
    'security.protocol=SASL_SSL',
    'sasl.mechanism=PLAIN',
    `sasl.jaas.config=${PLAIN} username="reader" password="secret";`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${write('ca.pem', caCertificate)}`,
  ]
  const file = write('login.properties', login.join('\n'))
  return { there, from: ['--from', `127.0.0.1:${safePort}`, '--command-config', file] }
}

async function fill(there: Endpoint): Promise<void> {
  await createTopics(there, ['codecs', 'payments', 'bulk'], 1)
  const compacted = {
    'cleanup.policy': 'compact',
    'min.cleanable.dirty.ratio': '0',
    'segment.ms': '1',
  }
  await createTopics(there, ['table'], 1, compacted)
  for (const codec of CODECS) {
    const how = ['-z', codec, '-H', `codec=${codec}`, '-X', 'enable.idempotence=true']
    await kcat(there, ['-P', '-t', 'codecs', ...how], `${codec.repeat(50)}\n`.repeat(10))
  }
  const topics = [{ name: 'codecs', partitions: [{ partitionIndex: 0, offset: 3 }] }]
  await send(there, 'DeleteRecords', 2, { topics, timeoutMs: 30_000 })
  for (const lines of ['a:1\nb:1\nc:1\n', 'd:1\n', 'b:2\nd:2\n', 'e:1\n']) {
    await kcat(there, ['-P', '-t', 'table', '-K', ':'], lines)
  }
  await kcat(there, ['-P', '-t', 'bulk'], `${'x'.repeat(500)}\n`.repeat(BULK_RECORDS))
  await transactions(there)
  await until('the compaction', PATIENCE_MS, async () => {
    const offsets = await kcat(there, ['-C', '-t', 'table', '-e', '-q', '-f', '%o '])
    return offsets === '0 2 4 5 6 '
  })
}

async function change(there: Endpoint): Promise<void> {
  await send(there, 'DeleteTopics', 5, { topicNames: ['codecs'], timeoutMs: 30_000 })
  await createTopics(there, ['codecs'], 1)
  await kcat(there, ['-P', '-t', 'codecs'], 'anew\n'.repeat(60))
}

async function limited(trial: Trial, words: readonly string[]): Promise<void> {
  const limits = ['--topic', 'bulk', '--max-size', '2MB', '--max-age', '1h']
  const printed = await programOutput(process.execPath, [...words, ...limits])
  const { bytes } = JSON.parse(printed.trim().split('\n').at(-1)!) as { bytes: number }
  // The first batch, which can be up to 1 MB, is always copied in full.
  trial.expect('--max-size 2MB fetches 2 to 3 MB of 100', bytes > 2e6 && bytes < 3.2e6, printed)
}

async function compare(
  trial: Trial,
  when: string,
  there: Endpoint,
  here: Endpoint,
  topics = TOPICS,
) {
  for (const topic of topics) {
    trial.equal(
      `${when}: the bytes of ${topic}`,
      await logOf(here, topic),
      await logOf(there, topic),
    )
    if (topic === 'bulk') continue
    const words = ['-C', '-t', topic, '-e', '-q', '-f', '%o %T %k %h %s\n']
    const [ours, theirs] = [await kcat(here, words), await kcat(there, words)]
    trial.expect(`${when}: kcat reads the same of ${topic}`, ours === theirs && ours !== '', ours)
  }
}

function connect(at: Endpoint) {
  return connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap: [at] })
}

async function endsOf(at: Endpoint, name: string): Promise<[number, number]> {
  const client = await connect(at)
  try {
    const topics = [await client.topic(name)]
    const offsetOf = async (place: number) =>
      (await topicOffsets(client, topics, place)).get(name)!.get(0)!
    return [await offsetOf(EARLIEST), await offsetOf(LATEST)]
  } finally {
    await client.close()
  }
}

/** Returns the start and end offsets, and a hash of the batches without their leader epochs. */
async function logOf(at: Endpoint, name: string): Promise<string> {
  const [start, end] = await endsOf(at, name)
  const client = await connect(at)
  try {
    const topic = await client.topic(name)
    const hash = createHash('sha1')
    const limits = { maxWaitMs: 0, maxBytes: 8e6, partitionMaxBytes: 8e6, committed: false }
    for (let offset = start; offset < end;) {
      const from = { leader: topic.partitions[0]!.leaderId, topic, wanted: new Map([[0, offset]]) }
      const batches = batchesIn((await fetchBatches(client, from, limits))[0]!.bytes)
      if (batches.length === 0) throw new Error(`${name} has nothing at ${offset}`)
      for (const batch of batches) {
        hash
          .update(`${batch.baseOffset}`)
          .update(batch.buffer.subarray(batch.start + 16, batch.end))
        offset = batch.nextOffset
      }
    }
    return `${start}-${end} ${hash.digest('hex')}`
  } finally {
    await client.close()
  }
}

/** Returns a topic's configuration as sorted `key=value` strings. */
async function settingsOf(at: Endpoint, resourceName: string): Promise<string[]> {
  const resources = [{ resourceType: 2, resourceName, configurationKeys: null }]
  const [result] = list(await send(at, 'DescribeConfigs', 4, { resources }), 'results')
  return list(result!, 'configs')
    .map(({ name, value }) => `${String(name)}=${String(value)}`)
    .toSorted()
}

function kcat(at: Endpoint, words: readonly string[], input?: string): Promise<string> {
  const options = { timeoutMs: PATIENCE_MS, ...(input !== undefined && { input }) }
  return programOutput('kcat', ['-b', hostPort(at), ...words], options)
}

/** Commits 27 records, aborts 10, and commits an offset for the group `readers`. */
function transactions(at: Endpoint): Promise<string> {
  const classes = ['-cp', path.join(apacheLibs(KAFKA_VERSION), '*')]
  const program = path.resolve('test/e2e/real-clients/java/Transactions.java')
  return programOutput('java', [...JVM, ...classes, program, hostPort(at), 'payments', 'readers'])
}
