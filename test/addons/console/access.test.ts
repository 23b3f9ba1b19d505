// Tests ACLs and users in the console, and the ACLs that its form generates.
import { expect, test } from 'vitest'
import { calls } from '../../../src/addons/console/calls.ts'
import { MUTATING_CALLS } from '../../../src/addons/console/contract.ts'
import { aclsOf, NEW_ACL, resourceText } from '../../../src/addons/console/page/access/acl-form.ts'
import { ConsoleHarness } from './console-harness.ts'

const GUARDED = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
]
const CONSUMER = { ...NEW_ACL, principal: 'alice', name: 'shop-*', second: '*' }

test('the form generates the same ACLs as kafka-acls for a consumer and a producer', () => {
  const said = (form) => aclsOf(form).map((acl) => `${acl.operation} ${resourceText(acl)}`)
  expect(said(CONSUMER)).toEqual([
    'READ topics with the prefix shop-',
    'DESCRIBE topics with the prefix shop-',
    'READ all groups',
  ])
  expect(said({ ...CONSUMER, role: 'producer', name: 't', second: 'pay' })).toEqual([
    'WRITE topic t',
    'DESCRIBE topic t',
    'CREATE topic t',
    'WRITE transactional id pay',
    'DESCRIBE transactional id pay',
  ])
  expect(said({ ...CONSUMER, second: '' })).toEqual([])
  // "Deny" was chosen before the role was changed.
  expect(aclsOf({ ...CONSUMER, isDenied: true })[0]).toMatchObject({ permission: 'ALLOW' })
  expect(aclsOf({ ...CONSUMER, role: 'other', resourceType: 'CLUSTER' })).toMatchObject([
    { principal: 'User:alice', resourceName: 'kafka-cluster', patternType: 'LITERAL' },
  ])
})

test('adds ACLs, and deletes only one at a time, rejecting wildcard filters', async () => {
  const bench = await ConsoleHarness.start(GUARDED)
  const acls = aclsOf(CONSUMER)
  await bench.sendRequest('createAcls', { acls })
  const listed = async () => (await bench.sendRequest('acls', {})).acls
  expect(await listed()).toEqual([acls[2], acls[1], acls[0]])
  for (const wide of [{ operation: 'ANY' }, { patternType: 'MATCH' }, { principal: null }]) {
    const requested = JSON.parse(JSON.stringify({ ...acls[0], ...wide }))
    await expect(bench.sendRequest('deleteAcl', requested)).rejects.toMatchObject({ status: 400 })
  }
  await bench.sendRequest('deleteAcl', acls[0]!)
  expect(await listed()).toEqual([acls[2], acls[1]])
  await expect(bench.sendRequest('deleteAcl', acls[0]!)).rejects.toThrow(
    'The ACL no longer exists.',
  )
  const wrong = { acls: [acls[0]!, { ...acls[0]!, principal: 'alice' }] }
  await expect(bench.sendRequest('createAcls', wrong)).rejects.toThrow('1 of 2 ACLs were not added')
})

test('a new password replaces all old credentials, and ACLs are null without an authorizer', async () => {
  const bench = await ConsoleHarness.start()
  expect(await bench.sendRequest('acls', {})).toEqual({ acls: null })
  const both = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const
  await bench.sendRequest('setPassword', { user: 'alice', password: 'one', mechanisms: both })
  expect(await bench.sendRequest('users', {})).toEqual([{ user: 'alice', mechanisms: both }])
  await bench.sendRequest('setPassword', { user: 'alice', password: 'two', mechanisms: [both[1]] })
  expect(await bench.sendRequest('users', {})).toEqual([{ user: 'alice', mechanisms: [both[1]] }])
  const unresolved = { user: 'alice', password: '${A}', mechanisms: both }
  await expect(bench.sendRequest('setPassword', unresolved)).rejects.toThrow('placeholder')
  await bench.sendRequest('deleteUser', { user: 'alice' })
  expect(await bench.sendRequest('users', {})).toEqual([])
  await expect(bench.sendRequest('deleteUser', { user: 'alice' })).rejects.toThrow(
    'User alice does not exist',
  )
})

test('the calls that --read-only rejects are exactly those whose names imply a change or an import', () => {
  const changing = Object.keys(calls).filter((name) => {
    return /^(create|delete|empty|copy|add|set(?!tings)|change|abort|reset|write|produce|send|register|parseImport)/.test(
      name,
    )
  })
  expect(new Set(changing)).toEqual(MUTATING_CALLS)
})
