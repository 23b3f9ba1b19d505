// Tests the sources of passwords that test/security/port-access.test.ts does not cover.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { placeholderProblem } from '../../src/config/placeholder.ts'
import { startKafka } from '../../src/testing/index.ts'
import { scratchDirectory } from '../support/samsa-process.ts'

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
  { 'listener.name.clients.ssl.key.password': '${file:C:\\a:b}' },
])('a broker does not start with %j', async (config) => {
  const starting = startKafka({ config, users: { bob: 'secret' } })
  await expect(starting).rejects.toThrow('unresolved placeholder')
  await expect(starting).rejects.not.toThrow('hunter2')
})

test('a broker without TLS ignores the password of a keystore', async () => {
  await using kafka = await startKafka({ config: { 'ssl.keystore.password': '${file:/a:b}' } })
  expect(kafka.bootstrapServers).toMatch(/:\d+$/)
})

test('a JAAS file cannot take a password from a Java system property', async () => {
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
  const config = {
    listeners: 'SASL_PLAINTEXT://localhost:0',
    'sasl.enabled.mechanisms': 'PLAIN',
    'samsa.jaas.file': fileWith('jaas.conf', `KafkaServer { ${module} user_ann="\${ann.pw}"; };`),
  }
  await expect(startKafka({ config })).rejects.toThrow('user_ann has an unresolved placeholder')
})

test("a seed's error names the file", async () => {
  const seed = path.dirname(fileWith('seed.yaml', "users:\n  ann: '${ANN:-secret}'\n"))
  await expect(startKafka({ seed })).rejects.toThrow(/seed\.yaml.*unresolved placeholder/s)
})
