// Tests who may register a schema through the console.
import { expect, test } from 'vitest'
import { fullTest } from '../support/full-test.ts'
import { skipWithout } from '../support/platform.ts'
import { startCommand } from './running-command.ts'

const START = ['start', '--memory', '--port=0', '--console-port=0', '--schema-registry-port=0']
const AUTHORIZER = [
  '--set=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  '--set=allow.everyone.if.no.acl.found=true',
]

/** Returns functions that call the API of the console whose address is in `out`. */
function consoleIn(out: string) {
  const url = /console +(http\S+)/.exec(out)![1]
  const call = async (name: string, request: object) => {
    const headers = { 'content-type': 'application/json' }
    const body = JSON.stringify(request)
    const response = await fetch(`${url}/api/${name}`, { method: 'POST', headers, body })
    return { status: response.status, body: JSON.parse(await response.text()) }
  }
  const register = (subject: string) =>
    call('registerSchema', { subject, type: 'AVRO', text: '"string"', references: [] })
  return { call, register }
}

test('ACLs decide for which topics the console registers schemas', async (context) => {
  skipWithout(context, 'signals')
  const { call, register } = consoleIn((await startCommand([...START, ...AUTHORIZER])).out)
  const acl = { principal: 'User:*', host: '*', resourceType: 'TOPIC', patternType: 'LITERAL' }
  const acls = ['payments', '_schemas'].flatMap((resourceName) => [
    { ...acl, resourceName, permission: 'ALLOW', operation: 'ALL' },
    { ...acl, resourceName, permission: 'DENY', operation: 'WRITE', principal: 'User:ANONYMOUS' },
  ])
  expect((await call('createAcls', { acls })).status).toBe(200)
  await expect
    .poll(async () => (await call('acls', {})).body.acls, { timeout: 60_000 })
    .toHaveLength(4)
  expect(await register('payments-value')).toEqual({
    status: 403,
    body: {
      error: expect.stringMatching(/not registered.*write permission on the topic.*payments/),
    },
  })
  expect((await register('orders-value')).body).toEqual({ id: 1, version: 1, isNew: true })
  expect((await call('subjects', {})).body).toEqual(['orders-value'])
})

fullTest('a read-only console registers no schema', async (context) => {
  skipWithout(context, 'signals')
  const { address, registry } = (
    await consoleIn((await startCommand(START)).out).call('cluster', {})
  ).body
  const words = ['console', '-p0', `-b${address}`, `--schema-registry=${registry}`, '--read-only']
  const { call, register } = consoleIn((await startCommand(words)).out)
  expect(await register('orders-value')).toEqual({
    status: 403,
    body: { error: expect.stringContaining('--read-only') },
  })
  expect((await call('subjects', {})).body).toEqual([])
})
