// The registry logs why it cannot use Kafka.
import { expect, test } from 'vitest'
import { ClientError } from '../../../src/client/index.ts'
import { passed, played } from '../../net/rest/played.ts'
import { failRequests } from '../../support/failing-requests.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'
import { onKafka } from './harness.ts'

test('logs once that the broker is too old for the election', async () => {
  const { clock, lines, start } = await onKafka()
  await start()
  failRequests('Heartbeat', new ClientError('UNSUPPORTED_VERSION', 'the broker is too old'))
  await passed(clock, 5000)
  expect(lines.filter((line) => line.includes('leader election failed'))).toEqual([
    expect.stringContaining('the broker is too old'),
  ])
})

test('warns once when it cannot read from its schemas topic', async () => {
  const { clock, lines, start } = await onKafka()
  await (await start()).register('a', { schema: '"string"' })
  failRequests('Fetch')
  await passed(clock, 15_000)
  expect(lines.filter((line) => line.includes('cannot read from its schemas topic'))).toEqual([
    expect.stringContaining('Fetch failed'),
  ])
})

test('warns that its topic was deleted, and stores a known schema again', async () => {
  const { client, clock, lines, start } = await onKafka()
  const { register, sendRequest } = await start()
  await register('a', { schema: '"string"' })
  await played(clock, deleteTopics(client, ['_schemas']))
  await passed(clock, 6000)
  await register('a', { schema: '"string"' })
  await register('b', { schema: '"int"' })
  expect(await sendRequest('GET /subjects')).toEqual(['a', 'b'])
  expect(lines.join()).toContain('has lost records')
})
