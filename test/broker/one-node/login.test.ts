// Tests SASL authentication: which requests a listener accepts beforehand, and the responses that
// clients get.
import { afterEach, describe, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { DescribeGroups } from '../../../protocol/api/15-describe-groups.ts'
import { SaslHandshake } from '../../../protocol/api/17-sasl-handshake.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { SaslAuthenticate } from '../../../protocol/api/36-sasl-authenticate.ts'
import { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import { errors } from '../../../protocol/errors.ts'
import { connectClient } from '../../../src/client/index.ts'
import { unsecuredToken } from '../../../src/security/jwt.ts'
import { oauthBearerToken } from '../../../src/security/oauthbearer.ts'
import { plainToken } from '../../../src/security/plain.ts'
import { saltedPassword, scramClient } from '../../../src/security/scram.ts'
import { securedNetwork } from '../../../src/security/secured-network.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { batchOf } from '../../support/batches.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { produceDraft } from '../../support/requests.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule'
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule'
const OAUTH = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule'
const SASL = [
  'listeners=PLAINTEXT://localhost:9092,CLIENTS://localhost:9094',
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENTS:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256',
  `listener.name.clients.plain.sasl.jaas.config=${PLAIN} required user_alice="secret" user_bob="b";`,
  `listener.name.clients.scram-sha-256.sasl.jaas.config=${SCRAM} required;`,
]
let bench

afterEach(() => bench.stop())

async function start(...set) {
  bench = await BrokerHarness.start({ set: [...SASL, ...set] })
}

const client = () =>
  bench.network && new (bench.link().constructor)(bench.clock, bench.network, { port: 9094 })

function authenticate(link, token) {
  const sent = link.send(SaslAuthenticate, 2, { authBytes: token })
  bench.settle()
  return sent
}

function logIn(link, token, mechanism = 'PLAIN') {
  expect(link.sendRequest(SaslHandshake, 1, { mechanism }).errorCode).toBe(errors.NONE)
  return authenticate(link, token)
}

const isServed = (link) => {
  const sent = link.send(Metadata, 12, { topics: [] })
  bench.settle()
  return sent.response !== undefined
}

describe('before authentication', () => {
  test('serves ApiVersions but closes the connection on a Metadata request', async () => {
    await start()
    const link = client()
    expect(link.sendRequest(ApiVersions, 3, VERSIONS).errorCode).toBe(errors.NONE)
    expect(isServed(link)).toBe(false)
    expect(link.state()).toBe('closed')
    expect(bench.lines.join('\n')).toContain('API key 3 before SASL authentication.')
  })

  test('closes a connection that takes too long or sends too much', async () => {
    await start('samsa.login.timeout.ms=5000', 'sasl.server.max.receive.size=1000')
    const slow = client()
    const large = client()
    large.send(SaslHandshake, 1, { mechanism: 'x'.repeat(2000) })
    bench.settle()
    expect([slow.state(), large.state()]).toEqual(['open', 'closed'])
    bench.advance(5000)
    expect(slow.state()).toBe('closed')
    const known = client()
    logIn(known, plainToken('alice', 'secret'))
    bench.advance(10_000)
    expect(isServed(known)).toBe(true)
  })
})

const VERSIONS = { clientSoftwareName: 'test', clientSoftwareVersion: '1' }

test('a user with the right password is served', async () => {
  await start()
  const link = client()
  link.sendRequest(ApiVersions, 3, VERSIONS)
  const { response } = logIn(link, plainToken('alice', 'secret'))
  expect(response).toMatchObject({ errorCode: 0, errorMessage: null, sessionLifetimeMs: 0 })
  expect(isServed(link)).toBe(true)
  // Re-authentication is rejected because the session does not expire.
  expect(link.sendRequest(SaslHandshake, 1, { mechanism: 'PLAIN' }).errorCode).toBe(
    errors.ILLEGAL_SASL_STATE,
  )
})

test('reports a wrong password after a delay and closes the connection', async () => {
  await start()
  const link = client()
  const sent = logIn(link, plainToken('alice', 'wrong'))
  expect(sent.response).toBeUndefined()
  bench.advance(100)
  expect(sent.response).toMatchObject({
    errorCode: errors.SASL_AUTHENTICATION_FAILED,
    errorMessage: 'Authentication failed: Invalid username or password',
  })
  expect(link.state()).toBe('closed')
  expect(bench.lines.join('\n')).not.toContain('wrong')
})

test('returns the enabled mechanisms for an unsupported mechanism', async () => {
  await start()
  const link = client()
  const sent = link.send(SaslHandshake, 1, { mechanism: 'GSSAPI' })
  bench.advance(100)
  expect(sent.response).toEqual({
    errorCode: errors.UNSUPPORTED_SASL_MECHANISM,
    mechanisms: ['PLAIN', 'SCRAM-SHA-256'],
  })
})

test('users stored in the metadata log can authenticate with SCRAM', async () => {
  await start()
  const salt = Buffer.from('a salt of some bytes')
  const salted = saltedPassword('SCRAM-SHA-256', 'geheim', salt, 4096)
  const user = { name: 'carol', mechanism: 1, iterations: 4096, salt, saltedPassword: salted }
  const admin = bench.link()
  expect(
    admin.sendRequest(AlterUserScramCredentials, 0, { deletions: [], upsertions: [user] }).results,
  ).toMatchObject([{ user: 'carol', errorCode: 0 }])
  const login = scramClient('SCRAM-SHA-256', { user: 'carol', password: 'geheim' }, seededRandom(3))
  const link = client()
  const first = logIn(link, login.first, 'SCRAM-SHA-256').response
  const last = authenticate(link, login.respond(first.authBytes)).response
  expect(last.errorCode).toBe(0)
  expect(login.respond(last.authBytes)).toBeUndefined()
  expect(isServed(link)).toBe(true)
})

test.each([
  ['PLAIN', 'alice', 'secret'],
  ['PLAIN', 'alice', 'wrong'],
  ['GSSAPI', 'alice', 'secret'],
])(
  "Samsa's client authenticates with %s as %s:%s, or reports the failure",
  async (mechanism, user, password) => {
    await start()
    const login = { mechanism, user, password, isToken: false }
    const around = { clock: bench.clock, random: seededRandom(5) }
    const network = securedNetwork(bench.network, { tls: undefined, login }, around)
    const bootstrap = [{ host: 'localhost', port: 9094 }]
    const connecting = connectClient({ network, clock: bench.clock, bootstrap, clientId: 'c' })
    connecting.catch(() => undefined)
    for (let turn = 0; turn < 50; turn++) {
      await Promise.resolve()
      bench.advance(10)
    }
    if (mechanism === 'PLAIN' && password === 'secret') {
      const client = await connecting
      expect((await bench.settled(client.metadata([]))).brokers).toHaveLength(1)
    } else {
      const why =
        mechanism === 'PLAIN' ? 'Invalid username or password' : 'mechanisms: PLAIN, SCRAM-SHA-256'
      await expect(connecting).rejects.toMatchObject({
        code: 'LOGIN_REFUSED',
        message: expect.stringContaining(why),
      })
    }
  },
)

test('a negative connections.max.reauth.ms sets no limit', async () => {
  await start('connections.max.reauth.ms=-1')
  const link = client()
  expect(logIn(link, plainToken('alice', 'secret')).response.sessionLifetimeMs).toBe(0)
  expect(isServed(link)).toBe(true)
})

test('an expiring session is closed unless the same user re-authenticates', async () => {
  await start('connections.max.reauth.ms=60000')
  const [renewed, other, idle] = [client(), client(), client()]
  for (const link of [renewed, other, idle]) {
    const { response } = logIn(link, plainToken('alice', 'secret'))
    expect(response.sessionLifetimeMs).toBe(60_000)
  }
  bench.advance(50_000)
  expect(logIn(renewed, plainToken('alice', 'secret')).response.errorCode).toBe(0)
  const rejected = logIn(other, plainToken('bob', 'b'))
  bench.advance(20_000)
  expect(rejected.response.errorMessage).toBe(
    'Cannot change principals during re-authentication from User.alice: User.bob',
  )
  expect([isServed(renewed), isServed(idle)]).toEqual([true, false])
  expect(idle.state()).toBe('closed')
})

describe('a regular request during the SASL exchange', () => {
  const TOKENS = [
    'sasl.enabled.mechanisms=OAUTHBEARER,PLAIN',
    `listener.name.clients.oauthbearer.sasl.jaas.config=${OAUTH} required;`,
  ]
  const errorCode = errors.ILLEGAL_SASL_STATE
  const topics = [{ name: 't', topicId: ZERO_UUID }]
  const produced = { responses: [{ name: 't', partitionResponses: [{ index: 0, errorCode }] }] }

  test('gets no response if that would be expensive, because anyone can send one', async () => {
    await start(...TOKENS)
    const link = client()
    link.sendRequest(SaslHandshake, 1, { mechanism: 'PLAIN' })
    const sent = link.send(DescribeGroups, 6, { groups: Array(10_000).fill('') })
    bench.settle()
    bench.advance(100)
    expect([sent.response !== undefined, link.state()]).toEqual([false, 'closed'])
  })

  test.each([
    [Metadata, 6, { topics }, { brokers: [], topics: [{ name: 't', errorCode }] }],
    [Metadata, 13, { topics: null }, { errorCode, topics: [] }],
    [Produce, 9, produceDraft('t', batchOf(['a'])), produced],
    [SaslHandshake, 1, { mechanism: 'PLAIN' }, { errorCode, mechanisms: [] }],
    [ApiVersions, 3, VERSIONS, { errorCode, apiKeys: [] }],
  ])('gets an error response, and the connection closes (case %#)', async (...row) => {
    const [api, version, draft, rejection] = row
    await start(...TOKENS)
    const link = client()
    const challenge = logIn(link, oauthBearerToken('no.token.'), 'OAUTHBEARER').response
    expect(`${challenge.authBytes}`).toContain('invalid_token')
    const sent = link.send(api, version, draft)
    const behind = link.send(SaslAuthenticate, 2, { authBytes: Buffer.of(1) })
    bench.advance(99)
    expect(sent.response).toBeUndefined()
    bench.advance(1)
    expect(sent.response).toMatchObject(rejection)
    expect([behind.response, link.state()]).toEqual([undefined, 'closed'])
    expect(bench.parts.metadata.image().topicsByName.size).toBe(0)
  })

  test('does not suppress the response to a wrong password', async () => {
    await start()
    const link = client()
    link.sendRequest(SaslHandshake, 1, { mechanism: 'PLAIN' })
    const rejected = link.send(SaslAuthenticate, 0, { authBytes: plainToken('alice', 'wrong') })
    const behind = link.send(Produce, 9, produceDraft('t', batchOf(['a'])))
    bench.advance(100)
    expect(rejected.response.errorCode).toBe(errors.SASL_AUTHENTICATION_FAILED)
    expect([behind.response, link.state()]).toEqual([undefined, 'closed'])
  })
})

describe('listener settings', () => {
  async function startWithFile(modules, ...set) {
    const text = Buffer.from(`KafkaServer { ${modules} };`)
    bench = await BrokerHarness.start({
      prepare: (files) => writeFile(files, '/jaas.conf', text),
      set: [...SASL.slice(0, 2), 'samsa.jaas.file=/jaas.conf', ...set],
    })
  }
  const comesIn = (user, password) => {
    const sent = logIn(client(), plainToken(user, password))
    bench.advance(100)
    return sent.response.errorCode === errors.NONE
  }
  const offered = () => client().sendRequest(SaslHandshake, 1, { mechanism: 'PLAIN' }).mechanisms

  test('unsecured tokens are accepted only on listeners that configure their login module', async () => {
    await startWithFile(
      `${PLAIN} required user_alice="secret";`,
      'listeners=TOKENS://localhost:9092,CLIENTS://localhost:9094',
      'listener.security.protocol.map=TOKENS:SASL_PLAINTEXT,CLIENTS:SASL_PLAINTEXT',
      'inter.broker.listener.name=CLIENTS',
      'sasl.enabled.mechanisms=OAUTHBEARER,PLAIN',
      `listener.name.tokens.oauthbearer.sasl.jaas.config=${OAUTH} required;`,
    )
    const token = oauthBearerToken(unsecuredToken('alice', bench.clock.now()))
    const link = bench.link()
    logIn(link, token, 'OAUTHBEARER')
    expect(isServed(link)).toBe(true)
    expect(offered()).toEqual(['PLAIN'])
    expect(bench.lines.join('\n')).toContain('CLIENTS does not accept unsecured OAUTHBEARER tokens')
  })

  test('a JAAS section serves every mechanism, and all its modules are used', async () => {
    await startWithFile(
      `${PLAIN} required user_alice="secret"; ${PLAIN} required user_alice="old" user_bob="b";`,
      'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512',
    )
    expect(offered()).toEqual(['PLAIN', 'SCRAM-SHA-512'])
    const tried = [comesIn('alice', 'secret'), comesIn('alice', 'old'), comesIn('bob', 'b')]
    expect(tried).toEqual([true, false, true])
  })

  test.each([
    ['has the mechanism', `${PLAIN} required user_alice="secret";`, [true, false]],
    ['lacks it', `${SCRAM} required;`, [false, true]],
  ])(
    'sasl.jaas.config without a mechanism prefix, when the JAAS file %s',
    async (_, modules, areIn) => {
      const bare = `sasl.jaas.config=${PLAIN} required user_bob="b";`
      await startWithFile(modules, 'sasl.enabled.mechanisms=PLAIN', bare)
      expect([comesIn('alice', 'secret'), comesIn('bob', 'b')]).toEqual(areIn)
    },
  )

  test.each([
    'listener.name.clients.plain.sasl.server.callback.handler.class=org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler',
    'listener.name.clients.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
  ])('passwords are still checked with %s', async (setting) => {
    await start(setting)
    expect([comesIn('alice', 'secret'), comesIn('alice', 'wrong')]).toEqual([true, false])
  })

  test('sasl.server.max.receive.size can be set per listener', async () => {
    await start('listener.name.clients.sasl.server.max.receive.size=1000')
    const link = client()
    link.send(SaslHandshake, 1, { mechanism: 'x'.repeat(2000) })
    bench.settle()
    expect(link.state()).toBe('closed')
  })
})
