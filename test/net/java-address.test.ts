// The expected values are the results of InetAddress.getByName(text).getHostAddress() in Java 17.
import { expect, test } from 'vitest'
import { addressOf, javaAddress, literalAddress } from '../../src/net/java-address.ts'

test.each([
  ['10.1.2.3', '10.1.2.3'],
  ['010.001.002.003', '10.1.2.3'],
  ['127.1', '127.0.0.1'],
  ['10.1.513', '10.1.2.1'],
  ['2130706433', '127.0.0.1'],
  ['::1', '0:0:0:0:0:0:0:1'],
  ['[::1]', '0:0:0:0:0:0:0:1'],
  ['::', '0:0:0:0:0:0:0:0'],
  ['2001:0DB8::', '2001:db8:0:0:0:0:0:0'],
  ['0000:0:0:0:0:0:0:0001', '0:0:0:0:0:0:0:1'],
  ['64:ff9b::10.1.2.3', '64:ff9b:0:0:0:0:a01:203'],
  ['::ffff:10.1.2.3', '10.1.2.3'],
  ['0:0:0:0:0:FFFF:a01:203', '10.1.2.3'],
])('formats %s as %s', (text, address) => {
  expect([literalAddress(text), javaAddress(text)]).toEqual([address, address])
})

test.each(['', 'localhost', '1.2.3.256', '1.2.3.4.5', '1..2', '1:2', '1::2::3', ':::', '12345::'])(
  "'%s' is not an address literal",
  (text) => expect(literalAddress(text)).toBeUndefined(),
)

test('prints an IPv6 zone but ignores it in comparisons', () => {
  expect(javaAddress('fe80::1%eth0')).toBe('fe80:0:0:0:0:0:0:1%eth0')
  expect(literalAddress('fe80::1%eth0')).toBe('fe80:0:0:0:0:0:0:1')
})

test('converts an IPv4-mapped IPv6 address to IPv4', () => {
  expect(addressOf(Buffer.from('00000000000000000000ffff0a010203', 'hex'))).toBe('10.1.2.3')
})
