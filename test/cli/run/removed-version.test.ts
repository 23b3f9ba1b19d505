// Tests what `samsa run` says about a request version that Apache Kafka 4.0 removed.
import { expect, test } from 'vitest'
import { thisMachine } from '../../../src/cli/process/machine.ts'
import { RawClient } from '../../e2e/kafka-responses/raw-client.ts'
import { begin } from '../../release/6f18e020/command-line.ts'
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
