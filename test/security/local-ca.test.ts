import { createPrivateKey, X509Certificate } from 'node:crypto'
import { expect, test } from 'vitest'
import { ownCertificates } from '../../src/security/local-ca.ts'

const NAMES = ['localhost', 'my-laptop', '127.0.0.1', '::1', '2001:db8::7:0:1']

test('the broker certificate is signed by the CA and valid only for the given names', () => {
  const now = Date.UTC(2026, 5, 1)
  const made = ownCertificates(NAMES, now)
  const [authority, broker] = [made.caCertificate, made.broker].map(
    (pem) => new X509Certificate(pem),
  )
  expect(broker.checkIssued(authority)).toBe(true)
  expect(broker.verify(authority.publicKey)).toBe(true)
  expect(broker.checkPrivateKey(createPrivateKey(made.broker))).toBe(true)
  expect([authority.ca, broker.ca]).toEqual([true, false])
  for (const name of NAMES.slice(0, 2)) expect(broker.checkHost(name)).toBe(name)
  for (const address of NAMES.slice(2)) expect(broker.checkIP(address)).toBe(address)
  expect(broker.checkHost('example.org')).toBeUndefined()
  expect(broker.checkIP('10.0.0.1')).toBeUndefined()
  expect(new Date(broker.validFrom).getTime()).toBe(now - 86_400_000)
  expect(new Date(broker.validTo).getTime()).toBe(now + 3650 * 86_400_000)
})

test('supports expiry dates after 2049, which need four-digit years', () => {
  const { caCertificate } = ownCertificates(['localhost'], Date.UTC(2045, 0, 1))
  expect(new X509Certificate(caCertificate).validTo).toContain('2054')
})
