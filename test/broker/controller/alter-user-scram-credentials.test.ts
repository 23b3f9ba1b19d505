import { createHash, createHmac, pbkdf2Sync } from 'node:crypto'
import { beforeEach, expect, test } from 'vitest'
import { ControllerUnderTest } from './harness.ts'

let controller: ControllerUnderTest

beforeEach(() => {
  controller = new ControllerUnderTest()
})

const salt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64')
const saltedPassword = pbkdf2Sync('pencil', salt, 4096, 32, 'sha256')

function credential(name: string, change = {}) {
  return { name, mechanism: 1, iterations: 4096, salt, saltedPassword, ...change }
}

function alter(
  upsertions: ReturnType<typeof credential>[],
  deletions: { name: string; mechanism: number }[] = [],
): string[] {
  const { results } = controller.call('alterUserScramCredentials', { upsertions, deletions })
  return results.map(({ user, errorCode, errorMessage }) => `${user}: ${errorCode} ${errorMessage}`)
}

test('stored credentials reproduce the client proof and server signature of RFC 7677', () => {
  expect(alter([credential('user')])).toEqual(['user: 0 null'])
  const [kept] = controller.image().scramCredentials.values()
  const nonce = 'rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0'
  const said =
    `n=user,r=rOprNGfwEbeRWgbNEkqO,r=${nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,` +
    `c=biws,r=${nonce}`
  const signature = createHmac('sha256', kept!.serverKey).update(said).digest('base64')
  expect(signature).toBe('6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=')
  const proof = Buffer.from('dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=', 'base64')
  const mask = createHmac('sha256', kept!.storedKey).update(said).digest()
  const clientKey = proof.map((byte, i) => byte ^ mask[i]!)
  const storedKey = createHash('sha256').update(clientKey).digest()
  expect(Buffer.from(kept!.storedKey)).toEqual(storedKey)
})

test('a stored credential keeps no larger buffer in memory', () => {
  alter([credential('user')])
  const [kept] = controller.image().scramCredentials.values()
  const fields = [kept!.salt, kept!.storedKey, kept!.serverKey]
  expect(fields.map(({ buffer }) => buffer.byteLength)).toEqual([16, 32, 32])
})

test('deletes credentials by mechanism and rejects a second deletion', () => {
  alter([credential('ann')])
  const missing = '91 Attempt to delete a user credential that does not exist'
  expect(alter([], [{ name: 'ann', mechanism: 2 }])).toEqual([`ann: ${missing}`])
  expect(alter([], [{ name: 'ann', mechanism: 1 }])).toEqual(['ann: 0 null'])
  expect(alter([], [{ name: 'ann', mechanism: 1 }])).toEqual([`ann: ${missing}`])
  expect(controller.image().scramCredentials.size).toBe(0)
})

test('returns a result per user and writes nothing for rejected changes', () => {
  const before = controller.records.length
  expect(
    alter(
      [
        credential('few', { iterations: 4095 }),
        credential('many', { iterations: 16_385 }),
        credential('', {}),
        credential('odd', { mechanism: 3 }),
        credential('twice'),
        credential('twice', { mechanism: 2 }),
        credential('gone'),
      ],
      [{ name: 'gone', mechanism: 1 }],
    ),
  ).toEqual([
    'gone: 91 Attempt to delete a user credential that does not exist',
    'few: 93 Too few iterations',
    'many: 93 Too many iterations',
    ': 93 Username must not be empty',
    'odd: 33 Unknown SCRAM mechanism',
    'twice: 92 A user credential cannot be altered twice in the same request',
  ])
  expect(controller.records.length).toBe(before)
})
