// Runs the registry client against stand-ins that respond as other registries do.
import { describe, expect, test } from 'vitest'
import { addVersion, checkSchema } from '../../../../src/addons/registry/serde/index.ts'
import type { RestCall } from '../../../../src/net/rest/call.ts'
import { reply, type Send, standIn, V1, V3 } from './stand-in.ts'

const PAGE = 2

type Product = (call: RestCall, serve: Send, url: URL) => ReturnType<Send>

const isCheckOfAll = (url: URL) => /^\/compatibility\/.*\/versions$/.test(url.pathname)
const withoutPaging = (call: RestCall) => ({
  ...call,
  target: call.target.replace(/[?&]limit=.*/, ''),
})

const apicurio: Product = async (call, serve, url) => {
  const get = (target: string) => serve({ ...call, method: 'GET', target })
  if (call.target === '/subjects') return get(`/subjects?limit=${PAGE}`)
  if (url.pathname.startsWith('/config/')) {
    const response = await serve(call)
    return response.status === 404 ? reply(200, { compatibilityLevel: 'NONE' }) : response
  }
  if (!url.pathname.startsWith('/compatibility/')) return serve(call)
  const versions = await get(`/subjects/${url.pathname.split('/')[3]}/versions`)
  if (versions.status !== 200) return versions
  // The level NONE stands for a registry without any rule, which checks for BACKWARD.
  const config = await get('/config')
  const setLevel = (compatibility: string) =>
    serve({ ...call, method: 'PUT', target: '/config', body: JSON.stringify({ compatibility }) })
  const level = JSON.parse(config.body).compatibilityLevel
  if (level === 'NONE') await setLevel('BACKWARD')
  const responses = []
  for (const end of isCheckOfAll(url) ? JSON.parse(versions.body).map((n) => `/${n}`) : [''])
    responses.push(await serve({ ...call, target: url.pathname + end + url.search }))
  await setLevel(level)
  return responses.find(({ body }) => !JSON.parse(body).is_compatible) ?? responses[0]
}

const PRODUCTS: Record<string, Product> = {
  Samsa: (call, serve) => serve(call),
  Apicurio: apicurio,
  Confluent: async (call, serve, url) => {
    if (url.pathname !== '/subjects') return serve(call)
    return serve({
      ...call,
      target: `/subjects?limit=${PAGE}&offset=${url.searchParams.get('offset') ?? 0}`,
    })
  },
  Karapace: async (call, serve, url) => {
    const isMissing = isCheckOfAll(url) || /^\/schemas\/ids\/\d+\/subjects$/.test(url.pathname)
    if (isMissing || url.pathname === '/config/new') return reply(404, { error_code: 404 })
    return serve(withoutPaging(call))
  },
  Redpanda: async (call, serve, url) => {
    if (isCheckOfAll(url)) return reply(404, { message: 'Not found' })
    // All versions of a subject have one type, whatever the level.
    const isOtherType = typeof call.body === 'string' && call.body.includes('"schemaType"')
    if (!isOtherType || url.pathname === '/subjects/o') return serve(withoutPaging(call))
    return url.pathname.startsWith('/compatibility/')
      ? reply(200, { is_compatible: false })
      : reply(409, { error_code: 409 })
  },
}

describe.each(Object.entries(PRODUCTS))('like %s', (_, product) => {
  async function started() {
    const { serve, connect, play, direct } = await standIn()
    const send: Send = (call) => product(call, serve, new URL(call.target, 'http://localhost'))
    return { client: connect({ send }), play, direct }
  }

  test('finds an inherited level and an own level', async () => {
    const { client, play, direct } = await started()
    await play(direct.setCompatibility('', 'FULL'))
    for (const subject of ['o', 'new'])
      expect(await play(client.effectiveCompatibility(subject))).toEqual({
        level: 'FULL',
        isInherited: true,
      })
    await play(direct.setCompatibility('o', 'NONE'))
    expect(await play(client.effectiveCompatibility('o'))).toEqual({
      level: 'NONE',
      isInherited: false,
    })
  })

  test.each(['BACKWARD', 'BACKWARD_TRANSITIVE', 'FULL', 'NONE'])(
    'a check agrees with a registration under %s',
    async (level) => {
      const others = ['"string"', '{"type":', ' \n'].map((text) => ({ ...V1, text }))
      for (const schema of [V3, ...others]) {
        const { client, play, direct } = await started()
        await play(direct.setCompatibility('', level))
        const { reasons } = await play(checkSchema(client, 'o', schema, undefined))
        const added = await play(addVersion(client, 'o', schema)).catch(() => undefined)
        expect([schema, reasons.length === 0]).toEqual([schema, added !== undefined])
      }
    },
  )

  test('lists all subjects, and those of a schema', async () => {
    const { client, play, direct } = await started()
    for (const subject of 'abcd') await play(direct.submit(subject, V1))
    expect(await play(client.subjects())).toEqual(['a', 'b', 'c', 'd', 'o'])
    expect((await play(client.subjectsOf(1))).toSorted()).toEqual(['a', 'b', 'c', 'd', 'o'])
  })
})

test.each([
  ['Samsa', true],
  ['Redpanda', false],
])('under NONE, a check of another type agrees with %s', async (name, isAccepted) => {
  const { serve, connect, play, direct } = await standIn()
  const send: Send = (call) => PRODUCTS[name](call, serve, new URL(call.target, 'http://localhost'))
  const client = connect({ send })
  const schema = { type: 'JSON', text: '{}' } as const
  await play(direct.setCompatibility('', 'NONE'))
  const { reasons } = await play(checkSchema(client, 'o', schema, undefined))
  const added = await play(addVersion(client, 'o', schema)).catch(() => undefined)
  expect([reasons.length === 0, added !== undefined]).toEqual([isAccepted, isAccepted])
})

test('a check compares with the latest version of the same compatibility group', async () => {
  const { play, direct } = await standIn()
  await play(direct.request('PUT', '/config/o', { compatibilityGroup: 'major' }))
  const register = (schema: string, properties: object) =>
    play(direct.request('POST', '/subjects/o/versions', { schema, metadata: { properties } }))
  await register('"string"', { major: '2' })
  await play(
    direct.request('PUT', '/config/o', { overrideMetadata: { properties: { major: '3' } } }),
  )
  await register('"int"', {})
  await play(
    direct.request('PUT', '/config/o', { overrideMetadata: { properties: { major: '2' } } }),
  )
  const { reasons } = await play(checkSchema(direct, 'o', { ...V1, text: '"long"' }, undefined))
  expect(reasons).toEqual([expect.stringContaining('version 3')])
})

test('finds the versions after the 500 that Apicurio lists', async () => {
  const { connect, play } = await standIn()
  const listed = Array.from({ length: 500 }, (_, i) => i + 1)
  const send: Send = async ({ target }) => {
    const end = target.split('/').at(-1)
    if (end === 'versions') return reply(200, listed)
    const version = end === 'latest' ? 503 : Number(end)
    return version === 502 ? reply(404, {}) : reply(200, { version, id: 1, schema: V1.text })
  }
  expect(await play(connect({ send }).versions('o'))).toEqual([...listed, 501, 503])
})

test('does not call a version new if the user may not list the versions', async () => {
  const { serve, connect, play } = await standIn()
  const client = connect({
    send: async (call) => (call.method === 'GET' ? reply(403, {}) : serve(call)),
  })
  expect(await play(addVersion(client, 'o', V1))).toEqual({ id: 1, version: null, isNew: null })
})

test.each(['a/b', '/ab', '12/b', 'a?b', '12#b', 'a\\b', 'a@b/c'])(
  'the error for the password %s names its encoding, and not the password',
  async (password) => {
    const { connect } = await standIn()
    const unknownHost: Send = () => Promise.reject(new Error('getaddrinfo ENOTFOUND'))
    const call = async () =>
      connect({ url: `https://KEY:${password}@host`, send: unknownHost }).versions('o')
    const { message } = await call().catch((error) => error)
    expect(message).toContain('%2F')
    expect(message).not.toContain(password)
    let sent: unknown
    const send: Send = async ({ headers }) => ((sent = headers?.authorization), reply(200, []))
    await connect({ url: `https://KEY:${encodeURIComponent(password)}@host/a`, send }).versions('o')
    expect(sent).toBe(`Basic ${btoa(`KEY:${password}`)}`)
  },
)

test('accepts an @ in the path of its URL', async () => {
  const { connect } = await standIn()
  let sent: unknown
  const send: Send = async ({ target }) => ((sent = target), reply(200, []))
  await connect({ url: 'http://gateway:8080/team@shop', send }).versions('o')
  expect(sent).toMatch(/^\/team@shop\/subjects\/o\/versions/)
})
