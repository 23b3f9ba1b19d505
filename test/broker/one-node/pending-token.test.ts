// Signed tokens are validated asynchronously. These tests act on a connection in the meantime.
import { generateKeyPairSync, sign } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import { SaslHandshake } from '../../../protocol/api/17-sasl-handshake.ts'
import { SaslAuthenticate } from '../../../protocol/api/36-sasl-authenticate.ts'
import { errors } from '../../../protocol/errors.ts'
import { oauthBearerToken } from '../../../src/security/oauthbearer.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { RawLink } from '../../support/raw-link.ts'
import { stepUntil, tick } from '../../support/until.ts'

const OAUTH = 'org.apache.kafka.common.security.oauthbearer.OAuthBearer'
const { publicKey, privateKey } = generateKeyPairSync('ed25519')
let bench

beforeEach(async () => {
  const jwks = JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] })
  bench = await BrokerHarness.start({
    prepare: (fs) => writeFile(fs, '/keys.json', Buffer.from(jwks)),
    set: [
      'listeners=PLAINTEXT://localhost:9092,CLIENTS://localhost:9094',
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENTS:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms=OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url=file:/keys.json',
      'samsa.login.timeout.ms=5000',
      `listener.name.clients.oauthbearer.sasl.jaas.config=${OAUTH}LoginModule required;`,
      `listener.name.clients.oauthbearer.sasl.server.callback.handler.class=${OAUTH}ValidatorCallbackHandler`,
    ],
  })
})

afterEach(async () => {
  await bench.stop()
  expect(bench.failures).toEqual([])
  expect(bench.lines.join('\n')).not.toContain('ERROR')
})

const connect = () => new RawLink(bench.clock, bench.network, { port: 9094 })

/** Sends a token for `sub`, and returns while the broker is validating it. */
function beginLogin(link, sub) {
  link.sendRequest(SaslHandshake, 1, { mechanism: 'OAUTHBEARER' })
  const sent = link.send(SaslAuthenticate, 2, { authBytes: tokenOf(sub) })
  bench.settle()
  expect(sent.response).toBeUndefined()
  return sent
}

function tokenOf(sub) {
  const iat = Math.floor(bench.clock.now() / 1000)
  const text = [{ alg: 'EdDSA' }, { sub, iat, exp: iat + 100 }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  const token = `${text}.${sign(null, Buffer.from(text), privateKey).toString('base64url')}`
  return oauthBearerToken(token)
}

/** The signature is verified in Node's thread pool, so this waits without advancing the clock. */
const until = (isDone) => stepUntil(isDone, Infinity, () => tick().then(() => bench.settle()))

test('a request after the token waits for the validation', async () => {
  const link = connect()
  const login = beginLogin(link, 'ann')
  const next = link.send(Metadata, 12, { topics: [] })
  bench.settle()
  expect(next.response).toBeUndefined()
  await until(() => next.response !== undefined)
  expect(login.response.errorCode).toBe(errors.NONE)
  expect(next.response.brokers).toHaveLength(1)
})

test('a request after a re-authentication as another user is never served', async () => {
  const link = connect()
  const first = beginLogin(link, 'ann')
  await until(() => first.response !== undefined)
  const second = beginLogin(link, 'bob')
  const next = link.send(Metadata, 12, { topics: [] })
  await until(() => bench.lines.some((line) => line.includes('re-authenticated as "bob"')))
  bench.advance(1000)
  expect(second.response.errorCode).toBe(errors.SASL_AUTHENTICATION_FAILED)
  expect([next.response, link.state()]).toEqual([undefined, 'closed'])
})

test('a connection may close or time out while its token is validated', async () => {
  const [closing, slow] = [connect(), connect()]
  const abandoned = [beginLogin(closing, 'ann'), beginLogin(slow, 'ann')]
  closing.close()
  bench.advance(5000)
  expect(slow.state()).toBe('closed')
  const login = beginLogin(connect(), 'bob')
  await until(() => login.response !== undefined)
  expect(login.response.errorCode).toBe(errors.NONE)
  expect(abandoned.map(({ response }) => response)).toEqual([undefined, undefined])
})

test('a stopping broker disconnects a client whose token is being validated', () => {
  const [framed, raw] = [connect(), connect()]
  const login = beginLogin(framed, 'ann')
  raw.sendRequest(SaslHandshake, 0, { mechanism: 'OAUTHBEARER' })
  const token = tokenOf('bob')
  const frame = Buffer.concat([Buffer.alloc(4), token])
  frame.writeInt32BE(token.length)
  raw.bytes(frame)
  bench.settle()
  expect(raw.state()).toBe('open')
  const logged = bench.lines.length
  void bench.broker().stop()
  bench.settle()
  expect([framed.state(), raw.state()]).toEqual(['closed', 'closed'])
  // Clients do not retry after any error in this response.
  expect(login.response).toBeUndefined()
  expect(bench.lines.slice(logged).join('\n')).not.toContain('WARN')
})
