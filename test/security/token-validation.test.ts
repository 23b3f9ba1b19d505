// Tests which signed tokens a SASL listener accepts. The tokens are signed with node:crypto.
import { constants, generateKeyPairSync, type KeyObject, sign } from 'node:crypto'
import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import { staticLayers } from '../../src/config/layers.ts'
import { listenerValues } from '../../src/config/listener-values.ts'
import { loadConfig } from '../../src/config/load.ts'
import { oauthBearerToken } from '../../src/security/oauthbearer.ts'
import { saslListener } from '../../src/security/sasl-listener.ts'

const OAUTH = 'org.apache.kafka.common.security.oauthbearer.OAuthBearer'
const AUDIENCE = 'sasl.oauthbearer.expected.audience'
const ISSUER = 'sasl.oauthbearer.expected.issuer'
const ANY_AUDIENCE = 'sasl.oauthbearer.allow.unverified.audience'
const ANY_ISSUER = 'sasl.oauthbearer.allow.unverified.issuer'
const STRICT = [`${AUDIENCE}=kafka`, `${ISSUER}=login`]
const NOW_S = 1_700_000_000

const EC = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const OTHER_EC = generateKeyPairSync('ec', { namedCurve: 'P-256' })

const jwkOf = ({ publicKey }, more = {}) => ({ ...publicKey.export({ format: 'jwk' }), ...more })

function tokenOf({
  header = {},
  claims = {},
  pair = EC as { privateKey: KeyObject },
  digest = 'sha256',
  options = {},
} = {}) {
  const text = [
    { alg: 'ES256', kid: 'k', ...header },
    { sub: 'ann', iss: 'login', aud: 'kafka', iat: NOW_S, exp: NOW_S + 100, ...claims },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  const key = { key: pair.privateKey, dsaEncoding: 'ieee-p1363' as const, ...options }
  return `${text}.${sign(digest, Buffer.from(text), key).toString('base64url')}`
}

/** `authenticate` resolves to the principal's name, or to the reason for the rejection. */
function listenerWith(set, keys: unknown[] = [jwkOf(EC, { kid: 'k' })]) {
  const config = loadConfig({
    set: [
      'sasl.enabled.mechanisms=OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url=file:/keys.json',
      `listener.name.clients.oauthbearer.sasl.jaas.config=${OAUTH}LoginModule required;`,
      `listener.name.clients.oauthbearer.sasl.server.callback.handler.class=${OAUTH}ValidatorCallbackHandler`,
      ...set,
    ],
  })
  const warnings = []
  const clock = new VirtualClock(NOW_S * 1000)
  const listener = saslListener('CLIENTS', listenerValues(staticLayers(config), 'CLIENTS'), {
    clock,
    random: seededRandom(1),
    jaasFile: undefined,
    find: () => () => undefined,
    load: () => Promise.resolve(JSON.stringify({ keys })),
    warn: (line) => warnings.push(line),
  })
  const authenticate = (token) =>
    new Promise((resolve) => {
      listener.startExchange('OAUTHBEARER').step(oauthBearerToken(token), (step) => {
        resolve(step.kind === 'done' ? step.name : `rejected: ${step.reason}`)
      })
    })
  return { authenticate, warnings, clock }
}

const forAudience = (aud) => tokenOf({ claims: { aud } })

test('rejects a token with an audience if no audience is expected', async () => {
  const { authenticate, warnings } = listenerWith([`${ISSUER}=login`])
  const bothKeys = new RegExp(`${AUDIENCE}.*${ANY_AUDIENCE}`)
  for (const aud of ['billing', ['billing', 'kafka'], [], '']) {
    expect(await authenticate(forAudience(aud))).toMatch(bothKeys)
  }
  expect(await authenticate(forAudience(undefined))).toBe('ann')
  expect(warnings).toEqual([expect.stringMatching(bothKeys)])
})

test.each([ANY_AUDIENCE, `listener.name.clients.oauthbearer.${ANY_AUDIENCE}`])(
  'accepts any audience with %s',
  async (key) => {
    const { authenticate, warnings } = listenerWith([`${ISSUER}=login`, `${key}=true`])
    expect(await authenticate(forAudience('billing'))).toBe('ann')
    expect(warnings).toEqual([])
  },
)

test('verifies the expected audience and issuer even if unverified ones are allowed', async () => {
  const { authenticate } = listenerWith([...STRICT, `${ANY_AUDIENCE}=true`, `${ANY_ISSUER}=true`])
  expect(await authenticate(forAudience(['billing', 'kafka']))).toBe('ann')
  expect(await authenticate(forAudience('billing'))).toMatch(/^rejected.*aud/)
  expect(await authenticate(forAudience(undefined))).toMatch(/^rejected.*aud/)
  expect(await authenticate(tokenOf({ claims: { iss: 'other' } }))).toMatch(/^rejected.*iss/)
})

test('warns that the JWKS is ignored if the listener takes unsecured tokens', () => {
  const handler = 'listener.name.clients.oauthbearer.sasl.server.callback.handler.class'
  const unsecured = `${OAUTH.replace(/OAuthBearer$/, '')}internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`
  const { warnings } = listenerWith([...STRICT, `${handler}=${unsecured}`])
  expect(warnings).toEqual([
    expect.stringMatching(/accepts unsigned .* from anybody.*handler.class/),
  ])
})

test('warns at the start if the JWKS address is not a URL', () => {
  const { warnings } = listenerWith([...STRICT, 'sasl.oauthbearer.jwks.endpoint.url=/keys.json'])
  expect(warnings).toEqual([expect.stringContaining('expected a URL')])
})

test('only warns if no issuer is expected', async () => {
  const { authenticate, warnings } = listenerWith([`${AUDIENCE}=kafka`])
  expect(await authenticate(tokenOf({ claims: { iss: 'other' } }))).toBe('ann')
  expect(warnings).toEqual([expect.stringMatching(new RegExp(`${ISSUER}.*${ANY_ISSUER}`))])
  expect(listenerWith([`${AUDIENCE}=kafka`, `${ANY_ISSUER}=true`]).warnings).toEqual([])
})

test('rejects a token with an unknown critical header', async () => {
  const token = tokenOf({ header: { crit: ['tenant'], tenant: 'a' } })
  expect(await listenerWith(STRICT).authenticate(token)).toMatch(/^rejected.*crit/)
})

test('rejects a token signed with an RSA key of fewer than 2048 bits', async () => {
  const pair = generateKeyPairSync('rsa', { modulusLength: 512 })
  const { authenticate } = listenerWith(STRICT, [jwkOf(pair, { kid: 'k' })])
  expect(await authenticate(tokenOf({ header: { alg: 'RS256' }, pair }))).toMatch(/^rejected.*2048/)
})

test('skips the keys of a JWKS that it cannot use', async () => {
  const unusable = [
    { kty: 'future', kid: 'f' },
    { kty: 'EC', crv: 'P-256', kid: 'k' },
    null,
    'text',
  ]
  const { authenticate } = listenerWith(STRICT, [...unusable, jwkOf(EC, { kid: 'k' })])
  expect(await authenticate(tokenOf())).toBe('ann')
})

test('tries every key for a token without kid', async () => {
  const keys = [jwkOf(OTHER_EC, { kid: 'a' }), jwkOf(EC, { kid: 'b' })]
  const { authenticate } = listenerWith(STRICT, keys)
  expect(await authenticate(tokenOf({ header: { kid: undefined } }))).toBe('ann')
  expect(await authenticate(tokenOf({ header: { kid: 'a' } }))).toMatch(/^rejected/)
})

const RSA = generateKeyPairSync('rsa', { modulusLength: 2048 })
const P384 = generateKeyPairSync('ec', { namedCurve: 'P-384' })
const P521 = generateKeyPairSync('ec', { namedCurve: 'P-521' })
const ED25519 = generateKeyPairSync('ed25519')
const PSS = {
  padding: constants.RSA_PKCS1_PSS_PADDING,
  saltLength: constants.RSA_PSS_SALTLEN_DIGEST,
}

test.each([
  ['RS256', RSA, 'sha256', {}],
  ['RS384', RSA, 'sha384', {}],
  ['RS512', RSA, 'sha512', {}],
  ['PS256', RSA, 'sha256', PSS],
  ['PS384', RSA, 'sha384', PSS],
  ['PS512', RSA, 'sha512', PSS],
  ['ES256', EC, 'sha256', {}],
  ['ES384', P384, 'sha384', {}],
  ['ES512', P521, 'sha512', {}],
  ['EdDSA', ED25519, null, {}],
])('finds the key for %s among keys of every type', async (alg, pair, digest, options) => {
  const weak = generateKeyPairSync('rsa', { modulusLength: 512 })
  const keys = [weak, OTHER_EC, RSA, EC, P384, P521, ED25519].map((each) => jwkOf(each))
  const token = tokenOf({ header: { alg, kid: undefined }, pair, digest, options })
  expect(await listenerWith(STRICT, keys).authenticate(token)).toBe('ann')
})

test('rejects a signature on a curve that does not belong to the algorithm', async () => {
  const { authenticate } = listenerWith(STRICT, [jwkOf(P384, { kid: 'k' })])
  expect(await authenticate(tokenOf({ pair: P384 }))).toMatch(/^rejected/)
})

test.each([{ use: 'enc' }, { use: 'other' }, { key_ops: ['encrypt'] }])(
  'does not verify with a key that has %j',
  async (purpose) => {
    const { authenticate } = listenerWith(STRICT, [jwkOf(EC, { kid: 'k', ...purpose })])
    expect(await authenticate(tokenOf())).toMatch(/^rejected/)
  },
)

test.each([
  [{ header: { alg: 'none' } }, '"alg" header'],
  [{ header: { alg: 'HS256' } }, '"alg" header'],
  [{ header: { alg: ['ES256'] } }, '"alg" header'],
  [{ header: { crit: 'tenant' } }, 'malformed'],
  [{ pair: OTHER_EC }, 'not signed by any key in the JWKS'],
  [{ claims: { exp: undefined } }, 'no "exp" claim'],
  [{ claims: { iat: undefined } }, 'no "iat" claim'],
  [{ claims: { exp: 'never' } }, '"exp" claim of the token is invalid'],
  [{ claims: { nbf: NOW_S + 31 } }, 'not valid yet'],
  [{ claims: { iat: null } }, 'no "iat" claim'],
  [{ claims: { iat: NOW_S + 101 } }, 'earlier than'],
  [{ claims: { nbf: 'soon' } }, '"nbf" claim of the token is invalid'],
  [{ claims: { scope: ['read', 5] } }, 'not a string'],
  [{ claims: { aud: null } }, 'no "aud" claim'],
  [{ claims: { aud: [['kafka']] } }, 'does not match'],
  [{ claims: { iss: ['login'] } }, 'differs'],
  [{ header: { crit: ['b64'], b64: false } }, 'critical header'],
  [{ claims: { sub: ' ' } }, 'sub'],
])('rejects invalid token %#', async (changes, reason) => {
  const result = await listenerWith(STRICT).authenticate(tokenOf(changes))
  expect(result).toMatch(/^rejected/)
  expect(result).toContain(reason)
})

// Apache Kafka's BrokerJwtValidator accepts all of these.
test.each([
  { scope: null },
  { scope: 5 },
  { scope: { read: true } },
  { nbf: null },
  { nbf: NOW_S + 30.5 },
  { iat: NOW_S + 1200, exp: NOW_S + 2400 },
  { iat: NOW_S, nbf: NOW_S, exp: NOW_S },
])('accepts a token with %j', async (claims) => {
  expect(await listenerWith(STRICT).authenticate(tokenOf({ claims }))).toBe('ann')
})

test("expires a token by the broker's clock, after the allowed skew", async () => {
  const { authenticate, clock } = listenerWith(STRICT)
  clock.advance(129_999)
  expect(await authenticate(tokenOf())).toBe('ann')
  clock.advance(1)
  expect(await authenticate(tokenOf())).toBe('rejected: the token has expired')
})

test('keeps the text of a token out of the log', async () => {
  const token = tokenOf({ header: { crit: ['forged\nline'], 'forged\nline': 1 } })
  expect(await listenerWith(STRICT).authenticate(token)).toMatch(/^rejected(?!.*forged)/s)
})
