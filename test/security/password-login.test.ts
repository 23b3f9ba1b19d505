import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { PasswordLogin } from '../../src/security/password-login.ts'
import { credentialOf } from '../../src/security/scram.ts'

const random = seededRandom(1)
const plain = new Map([['ann', 'plain']])

describe.each(['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const)('with PLAIN and %s', (mechanism) => {
  const credentials = new Map([
    ['ann', credentialOf(mechanism, 'scram', random)],
    ['bob', credentialOf(mechanism, 'bob', random)],
  ])
  const find = (name) => credentials.get(name)
  const login = new PasswordLogin({ plain, scram: new Map([[mechanism, find]]) }, random)

  test('accepts the password of either mechanism', () => {
    expect(login.isValidPassword('ann', 'plain')).toBe(true)
    expect(login.isValidPassword('ann', 'scram')).toBe(true)
    expect(login.isValidPassword('bob', 'bob')).toBe(true)
    expect(login.isValidPassword('bob', 'plain')).toBe(false)
    expect(login.isValidPassword('ann', '')).toBe(false)
    expect(login.isValidPassword('eve', 'plain')).toBe(false)
    expect(login.isValidPassword('eve', '')).toBe(false)
  })

  test('rejects a password that was changed or deleted', () => {
    expect(login.isValidPassword('bob', 'bob')).toBe(true)
    credentials.set('bob', credentialOf(mechanism, 'new', random))
    expect([login.isValidPassword('bob', 'bob'), login.isValidPassword('bob', 'new')]).toEqual([
      false,
      true,
    ])
    credentials.delete('bob')
    expect(login.isValidPassword('bob', 'new')).toBe(false)
  })
})
