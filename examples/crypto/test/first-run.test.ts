// Tests against a real broker that a later run leaves the users and their money alone.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { prepareFirstRun, WELCOME } from '../src/first-run.ts'
import { TOPICS } from '../src/topics.ts'
import { createLogin } from '../src/users.ts'

const kafka = useKafka({ seed: 'seed' })

test('pays the welcome deposit once, and does not restore a deleted user', async () => {
  const client = createClient(kafka.bootstrapServers, { clientId: 'launcher' })
  const { user } = createLogin({ name: 'ann', role: 'trader' })
  await prepareFirstRun(client, [user], [WELCOME])
  await kafka.produce(TOPICS.users, { key: 'ann', value: null })
  await prepareFirstRun(client, [user], [WELCOME])

  assert.equal((await kafka.records(TOPICS.transfers)).length, 1)
  const users = (await kafka.records(TOPICS.users)).map(({ value }) => value)
  assert.deepEqual(users, [JSON.stringify(user), null])
})
