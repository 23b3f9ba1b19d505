// What a broker that ran alone would lose of its settings as a node.
import { expect, test } from 'vitest'
import { cluster } from '../../src/cli/cluster.ts'
import { AclBench, WITH_ACLS } from '../support/acl-bench.ts'
import { BrokerBench, DATA } from '../support/broker-bench.ts'
import { fakeContext } from './fake-context.ts'

/** The findings of a check, and how it ends. --host needs no Java. */
async function checked(bench: BrokerBench, words: string[], environment = {}) {
  const context = fakeContext({ fs: bench.memory, environment })
  const goal = ['hand-over', '--host', '127.0.0.1', '--dry-run', '--data-dir', DATA]
  const end = await cluster(context, [...goal, ...words]).catch((error) => error.message)
  return `${context.printed.out}${end}`
}

const set = (...settings: string[]) => settings.flatMap((one) => ['--set', one])

test('ACLs without an authorizer stop it, also with --force', async () => {
  const bench = await AclBench.start()
  bench.allow('alice', ['READ', 'TOPIC', 'orders'])
  const text = await checked(bench.broker, ['--force'])
  expect(text).toMatch(/^obstacle +The broker has ACLs, and the node has no authorizer/m)
  expect(text).toMatch(/^risk +The broker listened with SASL_PLAINTEXT, and the node would not/m)
  expect(text).toContain('No node has moved')
  await bench.broker.stop()
  for (const authorizer of [WITH_ACLS[4]!, 'authorizer.class.name=']) {
    expect(await checked(bench.broker, ['--force', ...set(authorizer)])).toContain('Nothing stands')
  }
})

test('a broker that asked everybody for a login does not become an open one', async () => {
  const logins = [
    'sasl.enabled.mechanisms=SCRAM-SHA-256',
    'sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256',
    'listener.name.plaintext.scram-sha-256.sasl.jaas.config=' +
      'org.apache.kafka.common.security.scram.ScramLoginModule required username=a password=b;',
    'inter.broker.listener.name=PLAINTEXT',
    'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  ]
  const bench = await BrokerBench.start({ set: logins })
  await bench.stop()
  expect(await checked(bench, ['--force'])).toMatch(
    /^obstacle +The broker listened with SASL_PLAINTEXT.*No node has moved/ms,
  )
  expect(await checked(bench, set(...logins))).toMatch(
    /^risk +The broker may have had super users.*--force takes the risks/ms,
  )
  expect(await checked(bench, set(...logins, 'authorizer.class.name='))).toContain('Nothing stands')
})

test('variables and log directories that would be left behind are named', async () => {
  const bench = await BrokerBench.start({ set: [`log.dirs=${DATA},/more`] })
  await bench.stop()
  expect(await checked(bench, [])).toMatch(/^obstacle +The broker had 2 log directories/m)
  const both = set(`log.dirs=${DATA}/node1,/more`)
  const environment = { KAFKA_LOG_RETENTION_MS: '-1', KAFKA_HEAP_OPTS: '-Xmx1G', KAFKA_HOME: '/k' }
  expect(await checked(bench, both, environment)).toMatch(
    /^risk +The node does not read KAFKA_LOG_RETENTION_MS: --set gives it log.retention.ms\.$/m,
  )
  expect(await checked(bench, [...both, ...set('log.retention.ms=-1')], environment)).toMatch(
    /^note +The node listens at localhost:9092 .*\nNothing stands/m,
  )
})
