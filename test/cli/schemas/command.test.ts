// Runs `samsa schemas` against Samsa's registry in memory.
import { expect, onTestFinished, test } from 'vitest'
import { silentLogger } from '../../../base/logger.ts'
import { systemClock } from '../../../base/clock.ts'
import { examine } from '../../../src/addons/registry/bundled-formats.ts'
import { memoryStore, openRegistryPort, Registry } from '../../../src/addons/registry/index.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { RestError } from '../../../src/net/rest/exchange.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { stablePort } from '../../support/port.ts'
import { fakeContext } from '../fake-context.ts'

const order = (...fields: object[]) => JSON.stringify({ type: 'record', name: 'Order', fields })
const ID = { name: 'id', type: 'long' }
const FILES = {
  'v1.avsc': order(ID),
  'v2.avsc': order(ID, { name: 'n', type: 'int', default: 0 }),
  'v3.avsc': order(ID, { name: 'n', type: 'int' }),
  'bad.avsc': order({ name: 'id', type: 'string' }, { name: 'x', type: 'int' }),
  'broken.avsc': '{"type":',
  'cart.avsc': '{"type":"record","name":"Cart","fields":[{"name":"o","type":"Order"}]}',
  'item.proto': 'syntax = "proto3"; message Item { int32 n = 1; }',
  'box.proto': 'syntax = "proto3"; import "item.proto"; message Box { Item i = 1; }',
  'empty.avsc': '',
  'empty.proto': '\n',
  'ref.json': '{"properties":{"size":{"$ref":"size.json"}}}',
  'size.json': '{"type":"string"}',
  'size.txt': '{"type":"enum","name":"Size","symbols":["S"]}',
}

/** With `isLikeKarapace`, the registry checks compatibility only against a named version. */
async function setUp({ isLikeKarapace = false } = {}) {
  const [clock, network] = [systemClock(), tcpNetwork()]
  const examiner = { examine: (job) => Promise.resolve(examine(job)), close: () => undefined }
  const registry = new Registry(memoryStore(clock, 'cluster'), examiner, '1')
  const address = { host: '127.0.0.1', port: await stablePort() }
  const port = await openRegistryPort({ clock, network, log: silentLogger, address })
  onTestFinished(() => port.close())
  const requests: string[] = []
  port.serve((request) => {
    requests.push(`${request.method} ${request.target}`)
    if (isLikeKarapace && /^\/compatibility.*\/versions\?/.test(request.target))
      throw new RestError(404, 'Not Found')
    return registry.serve(request)
  })
  const url = `http://127.0.0.1:${address.port}`
  const ofRun = { SAMSA_RUN_BOOTSTRAP_SERVERS: 'localhost:1', SAMSA_RUN_SCHEMA_REGISTRY_URL: url }
  const files = fakeContext()
  for (const [name, text] of Object.entries(FILES)) files.addFile(`/${name}`, text)
  const samsa = async (line: string, environment: Record<string, string> = ofRun) => {
    const pause = () => new Promise<void>(() => {})
    const context = fakeContext({
      network: async () => network,
      clock,
      environment,
      fs: files.fs,
      pause,
    })
    return { code: await runCommand(context, line.split(' ')), ...context.printed }
  }
  const json = async (line: string) =>
    (await samsa(`${line} --json`)).out.match(/.+/g)?.map((each) => JSON.parse(each)) ?? []
  for (const file of ['v1', 'v2']) await samsa(`schemas register o-value --schema /${file}.avsc`)
  return { samsa, json, requests, url, files }
}

test('lists subjects without a request for each, and their versions', async () => {
  const { samsa, json, requests } = await setUp()
  await samsa('schemas register a/b --schema /size.txt --type avro')
  requests.length = 0
  expect(await samsa('schemas')).toEqual({ code: 0, out: 'a/b\no-value\n', error: '' })
  expect(requests).toEqual(['GET /subjects', 'GET /subjects?limit=1000000&offset=2'])
  expect((await samsa('schemas versions')).out).toBe(
    'SUBJECT  VERSION  ID  TYPE\na/b      1        3   AVRO\n' +
      'o-value  1        1   AVRO\no-value  2        2   AVRO\n',
  )
  expect(await json('schemas versions a/b')).toEqual([
    { subject: 'a/b', version: 1, id: 3, schemaType: 'AVRO' },
  ])
})

test('shows a version as a file that registers as the same version', async () => {
  const { samsa, json, files } = await setUp()
  for (const option of ['', ' --json']) {
    files.addFile('/saved.json', (await samsa(`schemas show o-value --version 1${option}`)).out)
    expect(await json('schemas register o-value --schema /saved.json')).toEqual([
      { subject: 'o-value', version: 1, id: 1, isNew: false },
    ])
  }
  expect((await samsa('schemas show o-value')).error).toBe('o-value, version 2, ID 2, AVRO\n')
  expect((await samsa('schemas register o-value --schema /v1.avsc')).error).toContain('still 2')
  expect(await samsa('schemas show o')).toMatchObject({
    code: 1,
    error: 'samsa: Subject o does not exist. Did you mean o-value?\n',
  })
})

test('registers references, by following the advice of its errors', async () => {
  const { samsa, json } = await setUp()
  const cart = 'schemas register cart --schema /cart.avsc'
  expect((await samsa(cart)).error).toContain('add --reference NAME=SUBJECT')
  expect((await samsa(`${cart} --reference Order=o-value:1`)).out).toBe(
    'Registered /cart.avsc as version 1 of cart (ID 3)\n',
  )
  const box = 'schemas register box --schema /box.proto'
  const [, advised] = /'bin\/samsa (.*?)'/.exec((await samsa(box)).error)
  expect((await samsa(advised.replace('--schema ', '--schema /'))).code).toBe(0)
  expect((await samsa(box)).code).toBe(0)
  expect((await json('schemas show box'))[0].references).toEqual([
    { name: 'item.proto', subject: 'item.proto', version: 1 },
  ])
})

fullTest.each([false, true])(
  'check agrees with register (like Karapace: %s)',
  async (isLikeKarapace) => {
    const { samsa } = await setUp({ isLikeKarapace })
    const codes = []
    for (const level of ['BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'NONE']) {
      for (const file of ['v3', 'bad', 'broken', 'cart']) {
        const subject = level + file
        for (const old of ['v1', 'v2'])
          await samsa(`schemas register ${subject} --schema /${old}.avsc`)
        await samsa(`schemas compatibility ${subject} --level ${level}`)
        const { code } = await samsa(`schemas check ${subject} --schema /${file}.avsc`)
        expect((await samsa(`schemas register ${subject} --schema /${file}.avsc`)).code).toBe(code)
        codes.push(code)
      }
    }
    expect(codes.join('')).toBe('0111111101110011')
  },
)

test.each(['check', 'register'])('%s rejects an empty file', async (action) => {
  const { samsa } = await setUp()
  for (const file of ['/empty.avsc', '/empty.proto']) {
    const { code, out, error } = await samsa(`schemas ${action} o-value --schema ${file}`)
    expect([code, out + error]).toEqual([1, expect.stringContaining('The schema is empty.')])
  }
})

test.each(['check', 'register'])(
  '%s advises --reference for an unresolved $ref',
  async (action) => {
    const { samsa } = await setUp()
    const line = `schemas ${action} ref --schema /ref.json`
    const { out, error } = await samsa(line)
    expect(out + error).toContain('--reference NAME=SUBJECT')
    expect(out + error).not.toContain('validateNewSchemas')
    await samsa('schemas register size --schema /size.json')
    expect((await samsa(`${line} --reference size.json=size`)).code).toBe(0)
  },
)

test('check rejects the reference of a new subject to a deleted version, as register does', async () => {
  const { samsa } = await setUp()
  await samsa('schemas delete o-value --version 2')
  for (const action of ['check', 'register']) {
    const line = `schemas ${action} cart --schema /cart.avsc --reference Order=o-value:2`
    expect((await samsa(line)).code).toBe(1)
  }
})

test.each([false, true])(
  'check passes the latest version after a stricter level (like Karapace: %s)',
  async (isLikeKarapace) => {
    const { samsa } = await setUp({ isLikeKarapace })
    await samsa('schemas register o-value --schema /v3.avsc')
    await samsa('schemas compatibility o-value --level BACKWARD_TRANSITIVE')
    expect(await samsa('schemas check o-value --schema /v3.avsc')).toMatchObject({
      code: 0,
      out: '/v3.avsc is already version 3 of o-value (ID 3), so no change was checked\n',
    })
  },
)

test('check says that a file is registered, instead of calling it compatible', async () => {
  const { samsa } = await setUp()
  expect(await samsa('schemas check o-value --schema /v2.avsc')).toMatchObject({
    code: 0,
    out: '/v2.avsc is already version 2 of o-value (ID 2), so no change was checked\n',
  })
  expect((await samsa('schemas check o-value --schema /v3.avsc')).out).toContain('is compatible')
})

test('check gives each reason within 80 columns, and registers nothing', async () => {
  const { samsa, json } = await setUp()
  const { code, out } = await samsa('schemas check o-value --schema /bad.avsc')
  expect([code, out.match(/^- \w+/gm)]).toEqual([
    1,
    ['- TYPE_MISMATCH', '- READER_FIELD_MISSING_DEFAULT_VALUE'],
  ])
  expect(out).not.toMatch(/.{81}/)
  expect((await samsa('schemas check o-value --schema /v3.avsc --version 1')).code).toBe(1)
  expect(await json('schemas check new --schema /v3.avsc')).toEqual([
    { subject: 'new', isCompatible: true, level: 'BACKWARD', isNewSubject: true, reasons: [] },
  ])
  expect((await samsa('schemas check new --schema /broken.avsc')).code).toBe(1)
  expect(await json('schemas versions')).toHaveLength(2)
})

test('check fails if the URL does not lead to a registry', async () => {
  const { samsa, url } = await setUp()
  const line = `schemas check o-value --schema /v3.avsc --schema-registry ${url}/wrong`
  expect(await samsa(line, {})).toMatchObject({ code: 1, out: '' })
})

test('reads and sets the level of subjects and of the registry', async () => {
  const { samsa, json } = await setUp()
  await samsa('schemas compatibility --level none')
  await samsa('schemas compatibility o-value --level FULL')
  expect((await samsa('schemas compatibility o-value new')).out).toBe(
    'o-value: FULL\nnew: NONE (inherited)\n',
  )
  expect(await json('schemas compatibility')).toEqual([
    { subject: null, level: 'NONE', isInherited: false },
  ])
})

test('deletes softly unless --permanent is given, and continues after a missing subject', async () => {
  const { samsa, json } = await setUp()
  const left = async (option = '') =>
    (await json(`schemas versions${option}`)).map(({ version }) => version)
  await samsa('schemas register o-value --schema /v3.avsc')
  expect((await samsa('schemas delete o-value --version 3')).out).toBe(
    'Deleted version 3 of o-value\n',
  )
  expect((await samsa('schemas delete o-value --version 3')).error).toContain('--permanent')
  const permanent = (version) => samsa(`schemas delete o-value --version ${version} --permanent`)
  expect((await permanent('latest')).error).toContain('Version 3 of o-value is soft-deleted')
  expect([await left(), await left(' --deleted')]).toEqual([
    [1, 2],
    [1, 2, 3],
  ])
  await permanent(3)
  await permanent('latest')
  expect([await left(), await left(' --deleted')]).toEqual([[1], [1]])
  expect(await samsa('schemas delete nothing o-value')).toMatchObject({
    code: 1,
    out: 'Deleted o-value with 1 version\n',
  })
  expect((await samsa('schemas delete o-value --permanent')).code).toBe(0)
  expect(await left(' --deleted')).toEqual([])
})

sampledTest(8).each([
  ['schemas o-value', 'Unknown action'],
  ['schemas delete', 'requires a subject'],
  ['schemas delete o-value --version 0', 'a positive integer or latest'],
  ['schemas delete o-value --version=', 'a positive integer or latest'],
  ['schemas compatibility  --level NONE', 'must not be empty'],
  ['schemas compatibility o-value full', '--level FULL'],
  ['schemas compatibility --level SOME', 'expected one of'],
  ['schemas register o-value /v3.avsc', '--schema FILE'],
  ['schemas register o-value --schema /size.txt', '--type'],
  ['schemas register o-value --schema /missing.avsc', 'missing.avsc'],
  ['schemas register o-value --schema /v3.avsc --version 3', 'does not take --version'],
  ['schemas -b localhost:1', '--schema-registry URL'],
  ['registry schema delete o-value', 'requires --schema-version'],
  ['registry compatibility-level get --level NONE', 'To set a level'],
])('samsa %s is rejected before any request', async (line, text) => {
  const { samsa, requests } = await setUp()
  requests.length = 0
  expect(await samsa(line)).toMatchObject({ code: 2, error: expect.stringContaining(text) })
  expect(requests).toEqual([])
})

test('needs a registry, and never takes one from SCHEMA_REGISTRY_URL', async () => {
  const { samsa, url } = await setUp()
  const { code, error } = await samsa('schemas', { SCHEMA_REGISTRY_URL: url })
  expect([code, error]).toEqual([1, expect.stringContaining('--schema-registry URL')])
  expect((await samsa(`schemas --schema-registry ${url}`, {})).out).toBe('o-value\n')
})

test('completes subjects and levels', async () => {
  const { samsa, url } = await setUp()
  const complete = async (words: string, environment?) =>
    (await samsa(`__complete fish schemas ${words} `, environment)).out
  expect(await complete('show')).toBe('names\no-value\n')
  expect(await complete(`delete --schema-registry ${url}`, {})).toBe('names\no-value\n')
  expect(await complete('compatibility --level')).toContain('\nFULL_TRANSITIVE\n')
})

test('the advice for a missing subject keeps --schema-registry, without its password', async () => {
  const { samsa, url } = await setUp()
  const option = `--schema-registry ${url.replace('//', '//user:secret@')}`
  expect((await samsa(`schemas versions nope ${option}`)).error).toBe(
    "samsa: Subject nope does not exist. Run 'bin/samsa schemas' with the same --schema-registry for a list.\n",
  )
  expect((await samsa('schemas versions nope')).error).toContain("schemas' for a list.")
})
