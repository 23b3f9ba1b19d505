import { expect, test } from 'vitest'
import { hasToken } from '../../src/net/token.ts'

const basic = (text) => `Basic ${Buffer.from(text).toString('base64')}`

test.each([
  ['Bearer geheim', true],
  ['bearer geheim', true],
  [basic('samsa:geheim'), true],
  [basic(':geheim'), true],
  [basic('geheim'), true],
  ['Bearer geheimer', false],
  ['Bearer ', false],
  [basic('geheim:'), false],
  [basic('samsa:ge:heim'), false],
  ['geheim', false],
  [undefined, false],
])('the Authorization header %s is accepted: %s', (authorization, isRight) => {
  expect(hasToken({ headers: { authorization } }, 'geheim')).toBe(isRight)
})
