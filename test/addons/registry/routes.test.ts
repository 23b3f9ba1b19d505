import { createHash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { avro, inMemory, withDefault } from './harness.ts'

const ONE = avro('id')
const TWO = avro('id', withDefault('note'))
const BREAKING = avro('id', 'price')
const MONEY = {
  schema: '{"type":"record","name":"Money","fields":[{"name":"cents","type":"long"}]}',
}
const paying = (subject = 'money', version = 1) => ({
  ...avro({ name: 'sum', type: 'Money' }),
  references: [{ name: 'Money', subject, version }],
})

describe('registering', () => {
  test('a schema has the same id under all subjects and with any formatting', async () => {
    const { sendRequest, register } = await inMemory()
    const spaced = { schema: JSON.stringify(JSON.parse(ONE.schema), null, 2) }
    expect([await register('a', ONE), await register('a', spaced)]).toEqual([1, 1])
    expect([await register('a', TWO), await register('b', spaced)]).toEqual([2, 1])
    expect(await register('a', ONE)).toBe(1)
    expect(await sendRequest('GET /subjects/a/versions')).toEqual([1, 2])
    expect(await sendRequest('GET /schemas/ids/1/subjects')).toEqual(['a', 'b'])
    expect(await sendRequest('GET /schemas/ids/1?subject=b')).toMatchObject({
      ...ONE,
      subject: 'b',
    })
    expect((await sendRequest('GET /schemas/ids/1?fetchMaxId=true')).maxId).toBe(2)
    expect(await sendRequest('GET /schemas/ids/2/schema')).toEqual(JSON.parse(TWO.schema))
    expect(await sendRequest('POST /subjects/a', spaced)).toMatchObject({ id: 1, version: 1 })
    expect(await sendRequest('GET /schemas?latestOnly=true&offset=1')).toMatchObject([
      { subject: 'b' },
    ])
  })

  test('a schema that clients send repeatedly is parsed once', async () => {
    const { register, jobs } = await inMemory()
    const spaced = { schema: ` ${ONE.schema}` }
    for (const body of [ONE, spaced]) await register('a', body)
    const before = jobs.length
    for (const body of [ONE, spaced, ONE, spaced]) await register('a', body)
    expect(jobs.length).toBe(before)
  })

  test('limits the size of metadata, in a schema and in a config', async () => {
    const { sendRequest, register } = await inMemory()
    const [large, larger] = [130_000, 132_000].map((n) => ({ properties: { k: 'v'.repeat(n) } }))
    expect(await register('a', { ...ONE, metadata: larger })).toBe(42209)
    expect(await sendRequest('PUT /config', { defaultMetadata: larger })).toBe(42209)
    expect(await sendRequest('PUT /config', { overrideMetadata: larger })).toBe(42209)
    expect(await register('a', { ...ONE, metadata: large })).toBe(1)
  })

  test('rejects an oversized schema list, but serves it in pages', async () => {
    const { sendRequest, store } = await inMemory()
    const schema = ' '.repeat(1024 * 1024)
    const stored = { schema, schemaType: 'AVRO', references: [], id: 1, md5: '0', deleted: false }
    for (let version = 1; version <= 65; version++) {
      store.catalog.apply({ kind: 'SCHEMA', subject: 'a', version, stored }, 0)
    }
    expect(await sendRequest('GET /schemas')).toBe(422)
    expect(await sendRequest('GET /schemas?offset=64')).toMatchObject([{ version: 65 }])
  })

  test('rejects an invalid default in a new schema, unless validateNewSchemas is false', async () => {
    const { sendRequest, register } = await inMemory()
    const wrong = avro({ name: 'id', type: 'int', default: 'none' })
    await sendRequest('PUT /config/a', { validateNewSchemas: false })
    expect([await register('a', wrong), await register('b', wrong)]).toEqual([1, 42201])
  })

  test('the error for an incompatible schema names the level, version and field', async () => {
    const { whole, register } = await inMemory()
    await register('a', ONE)
    const { status, body } = await whole('POST /subjects/a/versions', BREAKING)
    expect([status, body.error_code]).toEqual([409, 40901])
    expect(body.message).toMatch(/BACKWARD.*price.*/)
    expect(body.message).toContain('version 1')
  })

  // The second version gives `id` a default, and the third changes one thing.
  const thirds = {
    'needs a field that only version 2 has': avro(withDefault('id'), 'note'),
    'lacks a field that only version 1 needs': avro(withDefault('note')),
    'needs a new field': avro(withDefault('id'), withDefault('note'), 'price'),
  }
  test.each([
    ['NONE', [true, true, true]],
    ['BACKWARD', [true, true, false]],
    ['BACKWARD_TRANSITIVE', [false, true, false]],
    ['FORWARD', [true, true, true]],
    ['FORWARD_TRANSITIVE', [true, false, true]],
    ['FULL', [true, true, false]],
    ['FULL_TRANSITIVE', [false, false, false]],
  ])('%s', async (compatibility, expected) => {
    const { sendRequest, register } = await inMemory()
    await sendRequest('PUT /config', { compatibility: compatibility.toLowerCase() })
    for (const [i, third] of Object.values(thirds).entries()) {
      await register(`s${i}`, ONE)
      await register(`s${i}`, avro(withDefault('id'), withDefault('note')))
      const tested = await sendRequest(`POST /compatibility/subjects/s${i}/versions`, third)
      expect(tested).toEqual({ is_compatible: expected[i] })
      expect((await register(`s${i}`, third)) !== 40901).toBe(expected[i])
    }
  })

  test('a compatibility check targets a version, and gives reasons with verbose=true', async () => {
    const { sendRequest, register } = await inMemory()
    const path = 'POST /compatibility/subjects/a/versions'
    expect(await sendRequest(`${path}/latest`, ONE)).toEqual({ is_compatible: true })
    await register('a', ONE)
    expect(await sendRequest(`${path}/2`, ONE)).toBe(40402)
    expect((await sendRequest(`${path}/1?verbose=True`, BREAKING)).messages[0]).toContain('price')
    expect(await sendRequest(`${path}/1`, { schema: '{' })).toBe(42201)
    expect((await sendRequest(`${path}/1?verbose=true`, { schema: '{' })).is_compatible).toBe(false)
  })

  test('normalize, in the request or the config, gives equivalent schemas the same id', async () => {
    const { sendRequest, register } = await inMemory()
    const withProperties = (more) => avro({ name: 'id', type: 'string', ...more })
    const [ab, ba] = [withProperties({ a: 1, b: 2 }), withProperties({ b: 2, a: 1 })]
    expect([await register('x', ab), await register('x', ba)]).toEqual([1, 2])
    expect(await register('y', ba, '?normalize=true')).toBe(1)
    await sendRequest('PUT /config/z', { normalize: true })
    expect(await register('z', ba)).toBe(1)
  })

  test.each([
    [{}, 42201],
    [{ schema: '"string"', schemaType: 'XML' }, 42201],
    [{ schema: { type: 'string' } }, 400],
    [{ schema: '"string"', references: [{ name: 'x' }] }, 400],
    [{ schema: '"string"', id: 7 }, 42205],
    [{ schema: '"string"', version: 3 }, 42201],
    [{ schema: `"${'x'.repeat(1024 * 1024)}"` }, 42209],
    [{ schema: '"string"', ruleSet: { domainRules: [{ name: 'no type' }] } }, 42210],
    [paying(), 42201],
  ])('rejects invalid request %#', async (body, code) => {
    const { sendRequest, register } = await inMemory()
    expect(await register('a', body)).toBe(code)
    expect(await sendRequest('GET /subjects?deleted=true')).toEqual([])
  })

  test('preserves special characters in subjects, schemas and properties', async () => {
    const { sendRequest, register } = await inMemory()
    const text = '</script>${process.exit(1)}\u2028"\\ 😀'
    const properties = JSON.parse('{"__proto__":"x","constructor":"y"}')
    const body = {
      ...avro({ name: '__proto__', type: 'string', doc: text }),
      metadata: { properties },
    }
    for (const subject of ['__proto__', 'a/b c%', '..', text]) {
      await register(encodeURIComponent(subject), body)
      const found = await sendRequest(`GET /subjects/${encodeURIComponent(subject)}/versions/1`)
      expect([found.subject, JSON.parse(found.schema).fields[0].doc]).toEqual([subject, text])
      expect(Object.keys(found.metadata.properties)).toEqual(['__proto__', 'constructor'])
    }
    expect([await register('a%0Ab', ONE), await register(':.eu:', ONE)]).toEqual([42208, 42208])
  })
})

describe('references', () => {
  test('protect their target from deletion, even while the referring schema is soft-deleted', async () => {
    const { sendRequest, register } = await inMemory()
    await register('money', MONEY)
    expect(await register('pay', paying('money', -1))).toBe(2)
    expect((await sendRequest('GET /schemas/ids/2')).references).toEqual(paying().references)
    expect(await sendRequest('GET /subjects/money/versions/latest/referencedby')).toEqual([2])
    expect(await sendRequest('DELETE /subjects/money')).toBe(42206)
    await sendRequest('DELETE /subjects/pay')
    expect(await sendRequest('DELETE /subjects/money')).toEqual([1])
    expect(await sendRequest('DELETE /subjects/money?permanent=true')).toBe(42206)
    expect(await register('other', paying())).toBe(42201)
    expect((await sendRequest('GET /schemas/ids/2?format=resolved')).schema).toContain('cents')
  })

  test('a lookup finds a schema whose referenced types are inlined', async () => {
    const { sendRequest, register } = await inMemory()
    await register('money', MONEY)
    await register('pay', paying())
    const inlined = avro({ name: 'sum', type: JSON.parse(MONEY.schema) })
    expect((await sendRequest('POST /subjects/pay', inlined)).id).toBe(2)
  })
})

describe('deleting', () => {
  test('a soft delete keeps the id, and version numbers continue', async () => {
    const { sendRequest, register } = await inMemory()
    await register('a', ONE)
    await register('a', TWO)
    expect(await sendRequest('DELETE /subjects/a/versions/1?permanent=true')).toBe(40407)
    expect(await sendRequest('DELETE /subjects/a/versions/latest')).toBe(2)
    expect(await sendRequest('GET /subjects/a/versions?deletedAsNegative=true')).toEqual([1, -2])
    expect(await sendRequest('GET /subjects/a/versions/2')).toBe(40402)
    expect((await sendRequest('GET /subjects/a/versions/2?deleted=true')).deleted).toBe(true)
    expect(await sendRequest('DELETE /subjects/a')).toEqual([1])
    expect(await sendRequest('DELETE /subjects/a')).toBe(40404)
    expect(await sendRequest('GET /subjects?deletedOnly=true')).toEqual(['a'])
    expect(await sendRequest('GET /schemas/ids/1')).toMatchObject(ONE)
    expect([await register('a', BREAKING), await sendRequest('GET /subjects/a/versions')]).toEqual([
      3,
      [3],
    ])
    expect(await register('a', ONE)).toBe(1)
    expect(await sendRequest('GET /subjects/a/versions?deleted=true')).toEqual([2, 3, 4])
  })

  test('a permanent delete removes the id and the config, and the id is not reused', async () => {
    const { sendRequest, register } = await inMemory()
    await register('a', ONE)
    await sendRequest('PUT /config/a', { compatibility: 'NONE' })
    await sendRequest('DELETE /subjects/a')
    await sendRequest('DELETE /subjects/a?permanent=true')
    expect([await sendRequest('GET /schemas/ids/1'), await sendRequest('GET /config/a')]).toEqual([
      40403, 40408,
    ])
    expect(await sendRequest('POST /subjects/a/versions', TWO)).toMatchObject({ id: 2, version: 1 })
  })
})

describe('config and mode', () => {
  test('a setting is inherited from the subject, its context or the global config', async () => {
    const { sendRequest } = await inMemory()
    await sendRequest('PUT /config/:.__GLOBAL:', { compatibility: 'FULL' })
    await sendRequest('PUT /config', { compatibility: 'NONE' })
    await sendRequest('PUT /contexts/.eu/config', { normalize: true })
    await sendRequest('PUT /config/a', { compatibilityGroup: 'major' })
    expect(await sendRequest('GET /config/a')).toEqual({
      compatibilityLevel: 'NONE',
      compatibilityGroup: 'major',
    })
    expect(await sendRequest('GET /config/:.eu:a?defaultToGlobal=true')).toEqual({
      compatibilityLevel: 'FULL',
      normalize: true,
    })
    expect(
      await sendRequest('PUT /config/a', { compatibilityGroup: null, compatibility: 'FULL' }),
    ).toEqual({ compatibility: 'FULL' })
    expect(await sendRequest('DELETE /config')).toEqual({ compatibilityLevel: 'NONE' })
    expect(await sendRequest('DELETE /config/b')).toBe(40401)
  })

  test('a lenient policy lets an open JSON Schema gain an optional property', async () => {
    const { sendRequest, register } = await inMemory()
    const open = (properties) => ({ schemaType: 'JSON', schema: JSON.stringify({ properties }) })
    await register('a', open({}))
    expect(await register('a', open({ id: { type: 'string' } }))).toBe(40901)
    await sendRequest('PUT /config/a', { compatibilityPolicy: 'LENIENT' })
    expect(await register('a', open({ id: { type: 'string' } }))).toBe(2)
  })

  test('an alias resolves to its subject', async () => {
    const { sendRequest, register } = await inMemory()
    await sendRequest('PUT /config/short', { alias: 'long' })
    await register('short', ONE)
    expect(await sendRequest('GET /subjects')).toEqual(['long'])
  })

  test('READONLY rejects changes, but returns the id of an existing schema', async () => {
    const { sendRequest, register } = await inMemory()
    await register('a', ONE)
    expect(await sendRequest('PUT /mode', { mode: 'readonly' })).toEqual({ mode: 'READONLY' })
    expect([await register('a', ONE), await register('a', TWO)]).toEqual([1, 42205])
    expect([await sendRequest('DELETE /subjects/a'), await sendRequest('PUT /config', {})]).toEqual(
      [42205, 42205],
    )
    await sendRequest('PUT /mode/a', { mode: 'READWRITE' })
    expect(await register('a', TWO)).toBe(2)
    await sendRequest('PUT /mode', { mode: 'READONLY_OVERRIDE' })
    expect(await sendRequest('DELETE /subjects/a')).toBe(42205)
    await sendRequest('DELETE /mode?recursive=true')
    expect([await sendRequest('GET /mode/a'), await sendRequest('PUT /mode', {})]).toEqual([
      40409, 42204,
    ])
  })

  test('IMPORT accepts explicit ids and versions, but rejects conflicting ones', async () => {
    const { sendRequest, register } = await inMemory()
    await register('old', MONEY)
    expect(await sendRequest('PUT /mode', { mode: 'IMPORT' })).toBe(42205)
    await sendRequest('PUT /mode/a', { mode: 'IMPORT' })
    expect(await register('a', { ...ONE, id: 100, version: 7 })).toBe(100)
    expect(await register('a', { ...BREAKING, id: 50, version: 3 })).toBe(50)
    expect(await register('a', { ...ONE, id: 100, version: 7 })).toBe(100)
    for (const more of [{}, { id: 1 }, { id: 51, version: 3 }]) {
      expect(await register('a', { ...TWO, ...more })).toBe(42205)
    }
    await sendRequest('DELETE /mode/a')
    expect(await sendRequest('POST /subjects/a/versions', TWO)).toMatchObject({
      id: 101,
      version: 8,
    })
  })
})

describe('contexts', () => {
  test('have their own subjects and ids, by name or by path', async () => {
    const { sendRequest, register } = await inMemory()
    await register('a', ONE)
    expect(await register(':.eu:money', MONEY)).toBe(1)
    expect((await sendRequest('POST /contexts/.eu/subjects/pay/versions', paying())).id).toBe(2)
    expect(await sendRequest('GET /contexts')).toEqual(['.', '.eu'])
    expect(await sendRequest('GET /subjects')).toEqual([':.eu:money', ':.eu:pay', 'a'])
    expect(await sendRequest('GET /contexts/eu/subjects')).toEqual([':.eu:money', ':.eu:pay'])
    expect(await sendRequest('GET /subjects?subjectPrefix=')).toEqual(['a'])
    expect(await sendRequest('GET /subjects/:.:a/versions')).toEqual([1])
    expect(await sendRequest('GET /schemas/ids/1')).toMatchObject(ONE)
    expect(await sendRequest('GET /schemas/ids/2')).toBe(40403)
    for (const path of ['/contexts/.eu/schemas/ids/1', '/schemas/ids/1?subject=money']) {
      expect(await sendRequest(`GET ${path}`)).toMatchObject(MONEY)
    }
    expect(await sendRequest('DELETE /contexts/:.eu:')).toBe(42211)
    for (const name of ['pay', 'money']) {
      for (const query of ['', '?permanent=true'])
        await sendRequest(`DELETE /subjects/:.eu:${name}${query}`)
    }
    await sendRequest('DELETE /contexts/.eu')
    expect(await sendRequest('GET /contexts')).toEqual(['.'])
  })
})

describe('metadata and rules', () => {
  const rule = { name: 'positive', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'true' }

  test('are stored, produce a new id, and carry over to the next version', async () => {
    const { sendRequest, register } = await inMemory()
    const contract = { metadata: { properties: { owner: 'x' } }, ruleSet: { domainRules: [rule] } }
    await register('a', ONE)
    expect(await register('a', contract)).toBe(2)
    expect(await sendRequest('GET /schemas/ids/2')).toMatchObject({ ...ONE, ...contract })
    expect([await register('a', TWO), await register('a', TWO)]).toEqual([3, 3])
    expect(await sendRequest('POST /subjects/a', TWO)).toMatchObject({ id: 3, ...contract })
    await register('a', { metadata: { properties: { owner: 'y' } } })
    expect((await sendRequest('GET /subjects/a/metadata?key=owner&value=x')).version).toBe(3)
    expect(await sendRequest('GET /schemas?ruleType=CEL')).toHaveLength(3)
  })

  test('are merged with those of the config, and compatibilityGroup limits the comparison', async () => {
    const { sendRequest, register } = await inMemory()
    await sendRequest('PUT /config/a', {
      compatibilityGroup: 'major',
      defaultMetadata: { properties: { major: '1' } },
      overrideMetadata: { properties: { team: 'ours' } },
    })
    expect([await register('a', ONE), await register('a', ONE)]).toEqual([1, 1])
    expect(await register('a', BREAKING)).toBe(40901)
    await register('a', { ...BREAKING, metadata: { properties: { major: '2', team: 'mine' } } })
    const { metadata } = await sendRequest('GET /subjects/a/versions/2')
    expect(metadata).toEqual({ properties: { major: '2', team: 'ours' } })
  })

  test('version -1 makes an old schema the latest again, once', async () => {
    const { sendRequest, register } = await inMemory()
    await register('a', ONE)
    await register('a', TWO)
    const again = { ...ONE, version: -1 }
    expect([await register('a', again), await register('a', again)]).toEqual([3, 3])
    const { metadata } = await sendRequest('GET /subjects/a/versions/latest')
    expect(metadata.properties).toEqual({ 'confluent:version': '3' })
  })

  test('the GUID is the MD5 of the text', async () => {
    const { sendRequest } = await inMemory()
    const { guid } = await sendRequest('POST /subjects/a/versions', ONE)
    expect(guid.replaceAll('-', '')).toBe(createHash('md5').update(ONE.schema).digest('hex'))
    expect(await sendRequest(`GET /schemas/guids/${guid}`)).toMatchObject(ONE)
    expect(await sendRequest(`GET /schemas/guids/${guid}/ids`)).toEqual([{ context: '.', id: 1 }])
  })
})

test('a reset removes all subjects, and never reassigns an id to another schema', async () => {
  const { sendRequest, register, registry } = await inMemory()
  await register('money', MONEY)
  await register('pay', paying())
  await sendRequest('PUT /config', { compatibility: 'NONE' })
  registry.reset()
  expect(await sendRequest('GET /subjects?deleted=true')).toEqual([])
  expect(await sendRequest('GET /config')).toEqual({ compatibilityLevel: 'BACKWARD' })
  expect((await sendRequest('GET /schemas/ids/2?format=resolved')).schema).toContain('cents')
  expect([await register('a', ONE), await register('b', MONEY)]).toEqual([3, 1])
})

test('a schema keeps its references if a reset gives their versions other schemas', async () => {
  const { sendRequest, register, registry } = await inMemory()
  const inEuros = { schema: MONEY.schema.replace('cents', 'euros') }
  expect([await register('money', MONEY), await register('pay', paying())]).toEqual([1, 2])
  registry.reset()
  expect([await register('money', inEuros), await register('pay', paying())]).toEqual([3, 4])
  const [{ subject, version }] = (await sendRequest('GET /schemas/ids/2')).references
  expect(await sendRequest(`GET /subjects/${subject}/versions/${version}`)).toMatchObject(MONEY)
  expect(await sendRequest('GET /subjects')).toEqual(['money', 'pay'])
  registry.reset()
  expect([await register('money', MONEY), await register('pay', paying())]).toEqual([1, 2])
  expect((await sendRequest('GET /schemas/ids/4?format=resolved')).schema).toContain('euros')
})

test('an id that an import has taken does not return to its earlier schema', async () => {
  const { sendRequest, register, registry } = await inMemory()
  await register('a', ONE)
  registry.reset()
  await sendRequest('PUT /mode/b', { mode: 'IMPORT' })
  await register('b', { ...MONEY, id: 1, version: 1 })
  registry.reset()
  expect([await register('a', ONE), await register('b', MONEY)]).toEqual([2, 1])
})

test('force=true registers an incompatible schema, but not an invalid one', async () => {
  const { register, sendRequest } = await inMemory()
  await register('a', { schema: '"int"' })
  expect(await register('a', { schema: '"string"' }, '?force=false')).toBe(40901)
  expect(await register('a', { schema: '"string"' }, '?force=true')).toBe(2)
  expect(await register('a', { schema: '"text"' }, '?force=true')).toBe(42201)
  await sendRequest('PUT /mode/a', { mode: 'READONLY' })
  expect(await register('a', { schema: '"long"' }, '?force=true')).toBe(42205)
})

test('force=true needs the permission that changing the compatibility level needs', async () => {
  const { registry, register } = await inMemory()
  await register('a-value', { schema: '"int"' })
  const force = (schema: string) =>
    registry.serve({
      method: 'POST',
      target: '/subjects/a-value/versions?force=true',
      path: ['subjects', 'a-value', 'versions'],
      query: new URLSearchParams('force=true'),
      headers: {},
      body: Buffer.from(JSON.stringify({ schema })),
      user: { mayWrite: (topic) => topic === 'a' },
    })
  await expect(force('"string"')).rejects.toMatchObject({ errorCode: 40901 })
  expect(JSON.parse((await force('"long"')).body)).toMatchObject({ id: 2 })
})

test('aliases=true lists the subjects that the matching aliases point to', async () => {
  const { register, sendRequest } = await inMemory()
  for (const subject of ['orders', 'other', ':.eu:orders'])
    await register(subject, { schema: '"int"' })
  for (const subject of ['purchases', 'sales', ':.eu:sales'])
    await sendRequest(`PUT /config/${subject}`, { alias: 'orders' })
  const listed = async (query: string) =>
    (await sendRequest(`GET /schemas?${query}`)).map(({ subject, aliases }) => [subject, aliases])
  expect(await listed('aliases=true')).toEqual([
    ['orders', ['purchases', 'sales']],
    ['other', undefined],
  ])
  expect(await listed('aliases=true&subjectPrefix=pur')).toEqual([['orders', ['purchases']]])
  expect(await listed('aliases=true&subjectPrefix=:.eu:s')).toEqual([
    [':.eu:orders', [':.eu:sales']],
  ])
  expect(await listed('subjectPrefix=pur')).toEqual([])
})

test('a schema that only adds edition 2024 visibility is a new version', async () => {
  const { register } = await inMemory()
  const proto = (text: string) => ({ schemaType: 'PROTOBUF', schema: `edition = "2024"; ${text}` })
  expect(await register('a', proto('message A {}'))).toBe(1)
  expect(await register('a', proto('local message A {}'))).toBe(2)
})
