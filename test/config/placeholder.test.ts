// Tests the sources of passwords that test/security/port-access.test.ts does not cover.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { placeholderProblem } from '../../src/config/placeholder.ts'
import { startKafka } from '../../src/testing/index.ts'
import { scratchDirectory } from '../support/samsa-process.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'

function fileWith(name: string, text: string): string {
  const file = path.join(scratchDirectory(), name)
  writeFileSync(file, text)
  return file
}

test.each(['pa$$word', 'a${b}c', '${', '${}', '$NAME', '{a:b}'])('%s is a password', (secret) => {
  expect(placeholderProblem(secret)).toBeUndefined()
})

test.each([
  { 'samsa.token': '${TOKEN}' },
  { 'delegation.token.secret.key': 'hunter2-${env:KEY}' },
  { 'samsa.scram.users': 'SCRAM-SHA-256=[name=ann,password=${ANN}]' },
  { 'listener.name.clients.plain.sasl.jaas.config': `${PLAIN} user_ann="\${file:/a:b}";` },
])('a broker does not start with %j', async (config) => {
  const starting = startKafka({ config, users: { bob: 'secret' } })
  await expect(starting).rejects.toThrow('unresolved placeholder')
  await expect(starting).rejects.not.toThrow('hunter2')
})

const OWN_LOGIN = {
  'listener.name.clients.plain.sasl.jaas.config': `${PLAIN} username="a" password="\${file:/a:b}" user_bob="b";`,
}

test.each([
  { config: { 'ssl.keystore.password': '${file:/a:b}' } },
  { config: { 'delegation.token.secret.key': '${env:KEY}' } },
  { users: { bob: 'b' }, config: { 'ssl.keystore.password': '${file:/a:b}' } },
  { users: { bob: 'b' }, config: { 'listener.name.gone.plain.sasl.jaas.config': '${env:JAAS}' } },
  { users: { bob: 'b' }, config: OWN_LOGIN },
  { tls: true, config: { 'sasl.jaas.config': '${env:JAAS}' } },
])('a broker ignores the unused placeholder in %j', async (options) => {
  await using kafka = await startKafka(options)
  expect(kafka.bootstrapServers).toMatch(/:\d+$/)
})

test('a broker does not authenticate to other brokers with a placeholder', async () => {
  const config = {
    ...OWN_LOGIN,
    'inter.broker.listener.name': 'CLIENTS',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  }
  const starting = startKafka({ brokers: 3, users: { bob: 'b' }, config })
  await expect(starting).rejects.toThrow('unresolved placeholder')
})

test('a JAAS file cannot take a password from a Java system property', async () => {
  const config = {
    listeners: 'SASL_PLAINTEXT://localhost:0',
    'sasl.enabled.mechanisms': 'PLAIN',
    'samsa.jaas.file': fileWith('jaas.conf', `KafkaServer { ${PLAIN} user_ann="\${ann.pw}"; };`),
  }
  await expect(startKafka({ config })).rejects.toThrow('user_ann has an unresolved placeholder')
})

test("a seed's error names the file", async () => {
  const seed = path.dirname(fileWith('seed.yaml', "users:\n  ann: '${ANN:-secret}'\n"))
  await expect(startKafka({ seed })).rejects.toThrow(/seed\.yaml.*unresolved placeholder/s)
})
