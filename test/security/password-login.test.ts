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
    expect(login.isRight('ann', 'plain')).toBe(true)
    expect(login.isRight('ann', 'scram')).toBe(true)
    expect(login.isRight('bob', 'bob')).toBe(true)
    expect(login.isRight('bob', 'plain')).toBe(false)
    expect(login.isRight('ann', '')).toBe(false)
    expect(login.isRight('eve', 'plain')).toBe(false)
    expect(login.isRight('eve', '')).toBe(false)
  })

  test('rejects a password that was changed or deleted', () => {
    expect(login.isRight('bob', 'bob')).toBe(true)
    credentials.set('bob', credentialOf(mechanism, 'new', random))
    expect([login.isRight('bob', 'bob'), login.isRight('bob', 'new')]).toEqual([false, true])
    credentials.delete('bob')
    expect(login.isRight('bob', 'new')).toBe(false)
  })
})
