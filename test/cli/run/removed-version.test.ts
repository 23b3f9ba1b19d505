// Tests what `samsa run` says about a request version that Apache Kafka 4.0 removed.
import { expect, test } from 'vitest'
import { thisMachine } from '../../../src/cli/process/machine.ts'
import { RawClient } from '../../e2e/kafka-responses/raw-client.ts'
import { begin } from '../../support/command-line.ts'
import { newTopic } from '../../support/requests.ts'

async function createTopic(...flags: string[]) {
  const { context, ended } = begin(['run', ...flags, '--', 'tests'], {
    machine: thisMachine(),
    async run(_, environment) {
      const [host, port] = environment.KAFKA_BOOTSTRAP_SERVERS.split(':')
      const client = await RawClient.open({ host, port: Number(port) })
      const request = { topics: [newTopic('orders', 1)], timeoutMs: 100_000 }
      const options = { clientId: 'shop', timeoutMs: 100_000 }
      const { kind } = await client.call('CreateTopics', 0, request, options)
      client.close()
      return kind === 'reply' ? 0 : 1
    },
  })
  return [await ended, context.printed.error.replaceAll(/\s+/g, ' ')]
}

test('names the client, the request and the option', async () => {
  const [exitCode, printed] = await createTopic()
  expect(exitCode).toBe(1)
  expect(printed).toMatch(/Client shop sent version 0 of CreateTopics.* --like 3\.9/)
  expect(printed).not.toContain('did not use')
})

test('serves the request with --like 3.9', async () => {
  expect(await createTopic('--like', '3.9')).toEqual([0, ''])
})

/** Introduces itself as a client, and then fails as it does without version 0 of ListOffsets. */
async function failAs(software: string, ...flags: string[]) {
  const [clientSoftwareName, clientSoftwareVersion] = software.split(' ')
  const { context, ended } = begin(['run', ...flags, '--', 'tests'], {
    machine: thisMachine(),
    async run(_, environment) {
      const [host, port] = environment.KAFKA_BOOTSTRAP_SERVERS.split(':')
      const client = await RawClient.open({ host, port: Number(port), timeoutMs: 100_000 })
      await client.call('ApiVersions', 3, { clientSoftwareName, clientSoftwareVersion })
      await client.call('Metadata', 4, { topics: [], allowAutoTopicCreation: false })
      client.close()
      return 1
    },
  })
  await ended
  return context.printed.error.replaceAll(/\s+/g, ' ')
}

test.each([
  ['librdkafka 1.7.0', []],
  ['confluent-kafka-python 1.7.0-rdkafka-1.7.0', ['--chaos-basic']],
])('suggests --like for %s with the options %j', async (software, flags) => {
  const printed = await failAs(software, ...flags)
  expect(printed).toContain('--like 3.6')
  expect(printed).not.toContain('--no-probes')
})

test.each([
  ['librdkafka 1.7.0', ['--like', '3.6']],
  ['librdkafka 1.8.2', []],
  ['confluent-kafka-javascript 1.2.0-librdkafka-2.8.0', []],
])('does not suggest --like for %s with the options %j', async (software, flags) => {
  expect(await failAs(software, ...flags)).not.toContain('--like')
})
