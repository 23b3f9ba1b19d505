// Sends a request to each of Confluent's routes that the registry and the REST proxy support.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { inMemory } from '../registry/harness.ts'
import { proxied } from './harness.ts'

const routes = JSON.parse(readFileSync(new URL('routes.json', import.meta.url), 'utf8'))

/** The routes that get status 405, or the same response as a path that does not exist. */
async function unserved(all: string[], send, cluster = ''): Promise<string[]> {
  const unknown = await send('GET /no/such/route')
  expect(unknown.status).toBe(404)
  const missing = []
  for (const route of all) {
    const line = route.replace('/v3/clusters/{cluster}', cluster).replaceAll(/\{\w+\}/g, '1')
    const path = line.split(' ')[1].replace(/(.)\/$/, '$1')
    const { status, body } = await send(line)
    const isUnknown = body?.message === unknown.body.message.replace('/no/such/route', path)
    if (status === 405 || isUnknown) missing.push(route)
  }
  return missing
}

test('the registry serves every route', async () => {
  const { whole } = await inMemory()
  const absent = ['GET /subjects/{subject}/other', 'PUT /subjects']
  expect(await unserved([...routes.registry, ...absent], whole)).toEqual(absent)
})

test('the REST proxy serves every route', async () => {
  const { whole, cluster } = await proxied()
  const absent = ['GET /v3/clusters/{cluster}/other', 'PUT /topics']
  expect(await unserved([...routes.proxy, ...absent], whole, cluster)).toEqual(absent)
})
