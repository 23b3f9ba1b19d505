import { expect, test } from 'vitest'
import { DescribeUserScramCredentials } from '../../../protocol/api/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import { alterUserScramCredentials } from '../../../src/broker/handlers/51-alter-user-scram-credentials.ts'
import { ANONYMOUS } from '../../../src/net/session.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'

test('stored credentials can be described after a restart', async () => {
  const bench = await BrokerHarness.start()
  const secrets = { salt: Buffer.from('salt'), saltedPassword: Buffer.from('salted') }
  const upsertions = [{ name: 'ann', mechanism: 2, iterations: 8192, ...secrets }]
  const response = bench
    .link()
    .sendRequest(AlterUserScramCredentials, 0, { deletions: [], upsertions })
  expect(response.results).toEqual([{ user: 'ann', errorCode: 0, errorMessage: null }])
  await bench.stop()
  await bench.start()
  const { results } = bench.link().sendRequest(DescribeUserScramCredentials, 0, { users: null })
  const credentialInfos = [{ mechanism: 2, iterations: 8192 }]
  expect(results).toEqual([{ user: 'ann', errorCode: 0, errorMessage: '', credentialInfos }])
})

test('a request that waits for a controller keeps its own copy of the secrets', () => {
  const frame = Buffer.from('saltsalted')
  const upsertions = [
    {
      name: 'ann',
      mechanism: 1,
      iterations: 4096,
      salt: frame.subarray(0, 4),
      saltedPassword: frame.subarray(4),
    },
  ]
  let requested
  const metadata = { call: (_kind, request) => (requested = request), isActive: () => false }
  const node = { metadata, authorizer: null, isControllerListener: () => false }
  const requester = { connection: {}, client: { principal: ANONYMOUS }, permissions: null }
  const context = { node, ...requester, version: 0, defer: () => ({}) }
  alterUserScramCredentials.serve(context as never, { deletions: [], upsertions })
  frame.fill(0)
  expect(requested.upsertions).toMatchObject([
    { salt: Buffer.from('salt'), saltedPassword: Buffer.from('salted') },
  ])
})
