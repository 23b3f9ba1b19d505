// Tests which key stores and trust stores a broker accepts at startup, from AlterConfigs and from
// changed files.
import { describe, expect, test } from 'vitest'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { AlterConfigs } from '../../../protocol/api/33-alter-configs.ts'
import { errors } from '../../../protocol/errors.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { sampledTest } from '../../support/full-test.ts'
import { issue } from '../../support/test-ca.ts'
import { TlsCluster } from '../../support/tls-cluster.ts'

const PORT = clientPort(1)
const AUTHORITY = issue('authority')
const OTHER = issue('other authority')
const ours = (wishes = {}, name = 'node') => issue(name, { by: AUTHORITY, ...wishes })
const OWN = ours()
const RENEWED = ours()
const KEY_STORE = 'listener.name.plaintext.ssl.keystore.location'
const TRUST_STORE = 'listener.name.plaintext.ssl.truststore.location'
const NEW_KEY = { [KEY_STORE]: '/new.pem' }

async function start({ own = OWN.store, stores = undefined } = {}, set = []) {
  const files = { '/own.pem': own, '/trust.pem': AUTHORITY.certificate }
  const bench = new TlsCluster(() => files, { nodes: 1, set, stores })
  await bench.until(() => bench.node(1).state !== 'starting')
  return bench
}

const keyOf = ({ store, chain }) => store.replace(chain, '')

test('a key store used as a trust store trusts the CAs in its chain', async () => {
  const stores = ['ssl.keystore.location=/own.pem', 'ssl.truststore.location=/own.pem']
  const bench = await start({ own: OWN.store + AUTHORITY.certificate, stores })
  const trusted = bench.served.get(PORT).trusted.map((pem) => pem.trim())
  expect(trusted).toEqual([OWN.certificate.trim(), AUTHORITY.certificate.trim()])
})

describe('a broker without an authorizer, whose controller has one,', () => {
  async function startBoth(...permissions) {
    const controller = [
      'process.roles=controller',
      'listeners=CONTROLLER://127.0.0.1:9501',
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found=true',
    ]
    const files = {
      '/own.pem': OWN.store,
      '/trust.pem': AUTHORITY.certificate,
      '/new.pem': ours({}, 'secret name').store,
    }
    const setOf = (id) => (id === 1 ? controller : [])
    const bench = new TlsCluster(() => files, { nodes: 2, voters: 1, setOf })
    await bench.running(2)
    const cluster = { resourceType: 4, resourceName: 'kafka-cluster', resourcePatternType: 3 }
    const allowed = { ...cluster, principal: 'User:*', host: '*', permissionType: 3 }
    const creations = permissions.map((operation) => ({ ...allowed, operation }))
    const sent = bench.link(2).send(CreateAcls, 3, { creations })
    await bench.until(() => sent.response !== undefined)
    return bench
  }
  const [CLUSTER_ACTION, ALTER_CONFIGS] = [9, 11]

  test('reveals nothing about its files to an unauthorized client', async () => {
    const bench = await startBoth(CLUSTER_ACTION)
    for (const path of ['/own.pem', '/new.pem', '/none.pem']) {
      const { errorCode, errorMessage } = await bench.alter(2, { [KEY_STORE]: path })
      expect(errorMessage ?? '').not.toMatch(/secret|pem/)
      expect(errorCode).toBe(errors.CLUSTER_AUTHORIZATION_FAILED)
    }
    const resources = [
      { resourceType: 4, resourceName: '2', configs: [{ name: KEY_STORE, value: '/new.pem' }] },
      { resourceType: 2, resourceName: 'topic', configs: [] },
    ]
    const sent = bench.link(2).send(AlterConfigs, 2, { resources, validateOnly: false })
    await bench.until(() => sent.response !== undefined)
    expect(sent.response.responses[0].errorCode).toBe(errors.INVALID_REQUEST)
    expect(sent.response.responses[0].errorMessage).not.toMatch(/secret|pem/)
  })

  test('reports the problem to an authorized client and changes nothing', async () => {
    const bench = await startBoth(CLUSTER_ACTION, ALTER_CONFIGS)
    await bench.alter(2, { 'log.cleaner.threads': '2' })
    const configs = [{ name: KEY_STORE, value: '/new.pem' }]
    const resources = [{ resourceType: 4, resourceName: '2', configs }]
    const sent = bench.link(2).send(AlterConfigs, 2, { resources, validateOnly: false })
    await bench.pass(100)
    expect(sent.response.responses).toMatchObject([
      { errorCode: errors.INVALID_REQUEST, errorMessage: expect.stringContaining('secret name') },
    ])
    expect([...bench.metadata.config(4, '2').keys()]).toEqual(['log.cleaner.threads'])
  })
})

describe('AlterConfigs', () => {
  const hosts = ['localhost']
  sampledTest(3).each([
    [
      'does not exist',
      '',
      { [KEY_STORE]: '/none.pem' },
      '/none.pem (ssl.keystore.location) does not exist',
    ],
    ['is a directory', '', { [KEY_STORE]: '/data' }, '/data: the path is not a regular file'],
    ['is not a key store', 'hello', NEW_KEY, 'unrecognized store format'],
    ['has no key', OWN.certificate, NEW_KEY, 'does not contain a private key'],
    [
      'is damaged',
      RENEWED.store.replace(/(CERTIFICATE-+\n)..../, '$1'),
      NEW_KEY,
      'cannot be parsed',
    ],
    [
      'has the key of another certificate',
      keyOf(OWN) + RENEWED.chain,
      NEW_KEY,
      'does not match its private key',
    ],
    ['has another name', ours({}, 'other').store, NEW_KEY, /'CN=other'.*allow\.dn\.changes/],
    [
      'loses a host',
      ours({ hosts }).store,
      NEW_KEY,
      /lacks .* names IP Address:127.0.0.1.*allow\.san/,
    ],
    [
      'is signed by an untrusted CA',
      ours({ by: OTHER }).store,
      NEW_KEY,
      'does not contain the CA certificate',
    ],
    [
      'is not signed by a CA',
      ours({ by: OWN }).store,
      NEW_KEY,
      'does not contain the CA certificate',
    ],
    ['has expired', ours({ untilMs: Date.UTC(2021, 0) }).store, NEW_KEY, 'to Jan  1 00:00:00 2021'],
    [
      'is for servers only',
      ours({ isOnlyForServers: true }).store,
      NEW_KEY,
      'does not allow TLS client',
    ],
    [
      'distrusts the broker',
      OTHER.certificate,
      { [TRUST_STORE]: '/new.pem' },
      'does not contain the CA certificate',
    ],
    [
      'changes the CA in one step',
      ours({ by: OTHER }).store,
      { ...NEW_KEY, [TRUST_STORE]: '/other.pem' },
      'the old stores and brokers with the new stores would not accept each other',
    ],
    [
      'is given inline in addition to a file',
      '',
      { 'listener.name.plaintext.ssl.truststore.certificates': AUTHORITY.certificate },
      'cannot both be set',
    ],
    [
      'has no cipher',
      '',
      { 'listener.name.plaintext.ssl.cipher.suites': 'NONE' },
      'no supported cipher suite',
    ],
  ])('rejects a store that %s', async (_, text, values, sentence) => {
    const bench = await start()
    bench.put(1, { '/new.pem': text, '/other.pem': OTHER.certificate })
    const { errorCode, errorMessage } = await bench.alter(1, values)
    expect(errorCode).toBe(errors.INVALID_REQUEST)
    expect(errorMessage).toMatch(sentence)
    expect(bench.metadata.config(4, '1').size).toBe(0)
    expect(bench.shown(PORT)).toBe(OWN.certificate)
  })

  sampledTest(3).each([
    ['the same name in different case', ours({}, 'NODE'), []],
    ['one more host', ours({ hosts: ['localhost', 'more', '127.0.0.1'] }), []],
    ['an intermediate CA', ours({ by: ours({ isAuthority: true }, 'between') }), []],
    ['another name, if allowed', ours({}, 'other'), ['ssl.allow.dn.changes=true']],
    ['fewer hosts, if allowed', ours({ hosts }), ['ssl.allow.san.changes=true']],
  ])('accepts a certificate with %s', async (_, issued, set) => {
    const bench = await start({}, set)
    bench.put(1, { '/new.pem': issued.store })
    expect((await bench.alter(1, NEW_KEY)).errorMessage).toBeNull()
    expect(bench.shown(PORT)).toBe(issued.certificate)
  })

  test('accepts any CA for a client-only listener', async () => {
    const bench = await start({}, [
      'listeners=PLAINTEXT://127.0.0.1:9001,CONTROLLER://127.0.0.1:9501,OUT://127.0.0.1:9700',
      'listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL,OUT:SSL',
    ])
    const strange = ours({ by: OTHER })
    bench.put(1, { '/new.pem': strange.store })
    await bench.alter(1, { 'listener.name.out.ssl.keystore.location': '/new.pem' })
    expect([bench.shown(9700), bench.shown(PORT)]).toEqual([strange.certificate, OWN.certificate])
  })

  test('replaces a certificate that has expired', async () => {
    const bench = await start({ own: ours({ untilMs: Date.UTC(2021, 0) }).store })
    bench.put(1, { '/new.pem': RENEWED.store })
    await bench.alter(1, NEW_KEY)
    expect(bench.shown(PORT)).toBe(RENEWED.certificate)
  })

  test('cannot add a trust store to a listener that started without one', async () => {
    const bench = await start({ stores: ['ssl.keystore.location=/own.pem'] })
    const { errorMessage } = await bench.alter(1, { [TRUST_STORE]: '/trust.pem' })
    expect(errorMessage).toMatch('started without a trust store')
  })

  test('with validateOnly checks the store and keeps the current certificate', async () => {
    const bench = await start()
    const validate = () => bench.alter(1, NEW_KEY, { validateOnly: true })
    expect((await validate()).errorCode).toBe(errors.INVALID_REQUEST)
    bench.put(1, { '/new.pem': RENEWED.store })
    expect((await validate()).errorCode).toBe(errors.NONE)
    expect(bench.shown(PORT)).toBe(OWN.certificate)
  })

  test('validates the fallback store when a value is deleted, through both APIs', async () => {
    const bench = await start()
    bench.put(1, { '/new.pem': RENEWED.store })
    await bench.alter(1, NEW_KEY)
    bench.put(1, { '/own.pem': 'hello' })
    expect((await bench.alter(1, { [KEY_STORE]: null })).errorCode).toBe(errors.INVALID_REQUEST)
    const resources = [{ resourceType: 4, resourceName: '1', configs: [] }]
    const { responses } = bench
      .link(1)
      .sendRequest(AlterConfigs, 2, { resources, validateOnly: false })
    expect(responses[0].errorCode).toBe(errors.INVALID_REQUEST)
    bench.put(1, { '/own.pem': OWN.store })
    await bench.alter(1, { [KEY_STORE]: null })
    expect(bench.shown(PORT)).toBe(OWN.certificate)
    await bench.restart(1)
    expect(bench.shown(PORT)).toBe(OWN.certificate)
  })

  test('reveals nothing about files to an unauthorized client', async () => {
    const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
    const bench = await start({}, [`authorizer.class.name=${authorizer}`])
    const { errorCode } = await bench.alter(1, NEW_KEY)
    expect(errorCode).toBe(errors.CLUSTER_AUTHORIZATION_FAILED)
  })
})

test('falls back to the static store at startup if the altered one is missing, and logs it', async () => {
  const bench = await start()
  bench.put(1, { '/new.pem': RENEWED.store })
  await bench.alter(1, NEW_KEY)
  await bench.stop(1)
  bench.disk(1).unlink('/new.pem')
  bench.boot(1)
  await bench.running(1)
  await bench.pass(5000)
  expect(bench.shown(PORT)).toBe(OWN.certificate)
  expect(bench.lines.filter((line) => line.includes('/new.pem'))).toEqual([
    expect.stringContaining('PLAINTEXT is ignoring a key store or trust store'),
  ])
  bench.put(1, { '/new.pem': RENEWED.store })
  await bench.pass(2100)
  expect(bench.shown(PORT)).toBe(RENEWED.certificate)
})

test('a missing key store does not restore a CA that was removed from the trust store', async () => {
  const bench = await start()
  const both = AUTHORITY.certificate + OTHER.certificate
  bench.put(1, { '/trust.pem': both, '/new.pem': RENEWED.store, '/one.pem': AUTHORITY.certificate })
  await bench.alter(1, { ...NEW_KEY, [TRUST_STORE]: '/one.pem' })
  await bench.stop(1)
  bench.disk(1).unlink('/new.pem')
  bench.boot(1)
  await bench.running(1)
  expect(bench.shown(PORT)).toBe(OWN.certificate)
  expect(bench.served.get(PORT).trusted).toEqual([AUTHORITY.certificate.trim()])
})

test('a partially written store is ignored and does not block other changes', async () => {
  const bench = await start()
  bench.put(1, { '/own.pem': RENEWED.store.slice(0, -100) })
  await bench.pass(5000)
  expect(bench.shown(PORT)).toBe(OWN.certificate)
  expect((await bench.alter(1, { 'log.retention.ms': '1000' })).errorCode).toBe(errors.NONE)
  expect(bench.lines.filter((line) => line.includes('PLAINTEXT rejected the new'))).toHaveLength(1)
  bench.put(1, { '/own.pem': RENEWED.store })
  await bench.pass(2100)
  expect(bench.shown(PORT)).toBe(RENEWED.certificate)
})

test.each([
  [{ digest: 'sha1' }, 'the certificate of CN=node is signed with SHA-1'],
  [{ bits: 1024 }, 'the certificate of CN=node has a key of only 1024 bits'],
])('a certificate with %j is served, with a warning', async (wishes, sentence) => {
  const bench = await start({ own: ours(wishes).store })
  expect(bench.lines.filter((line) => line.includes(`PLAINTEXT: ${sentence}`))).toHaveLength(1)
  expect(bench.failures).toEqual([])
})

test('logs an expired certificate once, at startup or when it expires', async () => {
  const lapses = ({ lines }) => lines.filter((line) => line.includes('PLAINTEXT presents'))
  const early = await start({ own: ours({ untilMs: Date.UTC(2021, 0) }).store })
  expect(lapses(early)).toEqual([expect.stringMatching(/CN=node.* to Jan  1 00:00:00 2021/)])
  const bench = await start()
  bench.put(1, { '/own.pem': ours({ untilMs: bench.clock.now() + 6000 }).store })
  await bench.pass(3000)
  expect(lapses(bench)).toEqual([])
  await bench.pass(10_000)
  expect(lapses(bench)).toHaveLength(1)
})

test('startup fails with a clear error if the certificate does not match its key', async () => {
  const { failures } = await start({ own: keyOf(OWN) + RENEWED.chain })
  expect(failures).toMatchObject([
    { name: 'StartFailure', message: expect.stringContaining('does not match its private key') },
  ])
})

test.each([
  [[], 'none', 1],
  [['listener.name.out.ssl.client.auth=required'], 'required', 0],
  [['listener.name.out.ssl.client.auth=none'], 'none', 0],
])(
  'with ssl.client.auth=required and %j, SASL_SSL uses client auth %s',
  async (set, requested, warnings) => {
    const bench = await start({}, [
      'listeners=PLAINTEXT://127.0.0.1:9001,CONTROLLER://127.0.0.1:9501,OUT://127.0.0.1:9700',
      'listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL,OUT:SASL_SSL',
      'sasl.enabled.mechanisms=PLAIN',
      'listener.name.out.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";',
      ...set,
    ])
    expect(bench.served.get(9700).clientCertificate).toBe(requested)
    expect(bench.served.get(PORT).clientCertificate).toBe('required')
    expect(bench.lines.filter((line) => line.includes('only to SSL listeners'))).toHaveLength(
      warnings,
    )
  },
)
