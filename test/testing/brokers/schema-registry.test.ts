import { request } from 'node:https'
import { expect, onTestFinished, test } from 'vitest'
import { startKafka } from '../../../src/testing/index.ts'

async function started(options = {}) {
  const kafka = await startKafka({ schemaRegistry: true, ...options })
  onTestFinished(() => kafka.stop())
  return kafka
}

async function ask(url: string, body?: object) {
  const response = await fetch(url, body && { method: 'POST', body: JSON.stringify(body) })
  return response.json()
}

test('a reset clears the registry subjects but keeps its schema IDs', async () => {
  const kafka = await started()
  const url = kafka.schemaRegistryUrl
  expect(await ask(`${url}/subjects/a/versions`, { schema: '"int"' })).toMatchObject({ id: 1 })
  expect(kafka.requests()).toEqual([])
  await kafka.reset()
  expect(await ask(`${url}/subjects`)).toEqual([])
  expect(await ask(`${url}/subjects/a/versions`, { schema: '"string"' })).toMatchObject({ id: 2 })
  expect(await ask(`${url}/schemas/ids/1`)).toMatchObject({ schema: '"int"' })
  await kafka.stop()
  await expect(fetch(url)).rejects.toThrow('fetch failed')
})

test('the registry uses the users and the certificate of the broker', async () => {
  const kafka = await started({ users: { alice: 'secret' }, tls: true })
  const { ca } = kafka.clientSettings().kafkajs.ssl
  const status = (auth?: string) =>
    new Promise((resolve, reject) => {
      request(`${kafka.schemaRegistryUrl}/subjects`, { ca, auth, agent: false }, (response) => {
        resolve(response.resume().statusCode)
      })
        .on('error', reject)
        .end()
    })
  expect([await status(), await status('alice:wrong'), await status('alice:secret')]).toEqual([
    401, 401, 200,
  ])
})

test('schemaRegistryUrl explains how to enable the registry if it is off', async () => {
  const kafka = await started({ schemaRegistry: false })
  expect(() => kafka.schemaRegistryUrl).toThrow('schemaRegistry: true')
})
