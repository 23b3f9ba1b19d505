import { expect, test } from 'vitest'
import { distinguishedName, principalMapping } from '../../src/security/certificate-principal.ts'

/** Created with OpenSSL, with every kind of attribute in its subject. */
const CERTIFICATE = `
MIICzzCCAnWgAwIBAgIUIbrx3ibB6oJInqm1ofWJF6vwcQUwCgYIKoZIzj0EAwIw
gbsxEzARBgoJkiaJk/IsZAEZFgNvcmcxCzAJBgNVBAYTAkRFMSEwCgYDVQQLDANi
PWMwEwYDVQQKDAxNw7xsbGVyLCAiQSIxEDAOBgNVBAkMB3g7eSM8ej4xCzAJBgNV
BAwMAkRyMQswCQYDVQQrDAJBQjEKMAgGA1UEBRMBNzEUMBIGCSqGSIb3DQEJARYF
YUBiLmMxETAPBgoJkiaJk/IsZAEBDAF1MRMwEQYDVQQDDAogIGFsIGljZSAgMCAX
DTI2MTIyNTE4NTczMVoYDzIxMjYxMjAxMTg1NzMxWjCBuzETMBEGCgmSJomT8ixk
ARkWA29yZzELMAkGA1UEBhMCREUxITAKBgNVBAsMA2I9YzATBgNVBAoMDE3DvGxs
ZXIsICJBIjEQMA4GA1UECQwHeDt5Izx6PjELMAkGA1UEDAwCRHIxCzAJBgNVBCsM
AkFCMQowCAYDVQQFEwE3MRQwEgYJKoZIhvcNAQkBFgVhQGIuYzERMA8GCgmSJomT
8ixkAQEMAXUxEzARBgNVBAMMCiAgYWwgaWNlICAwWTATBgcqhkjOPQIBBggqhkjO
PQMBBwNCAAS7UO35p09GY4vbgtVr566gIkloXT6KgWJt8Q6PTUbFZmkFU3hIuIXA
jYlrL1EcjA3q5hC6fnk2YiZPvz+2MEh4o1MwUTAdBgNVHQ4EFgQU4kAOAmvVW9ZX
iaj4cTQOx5/2U9kwHwYDVR0jBBgwFoAU4kAOAmvVW9ZXiaj4cTQOx5/2U9kwDwYD
VR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNIADBFAiAS0tt3BbQS7aR8AbmN3yjp
PDNxM8QBqICq4ykIW6yi/AIhAOwRU9pN4h5XzerIb0D3TRgugMDAJBbU/snZ2qOI
NozU`

test('formats a distinguished name with the same order, attributes and escapes as Java 17', () => {
  expect(distinguishedName(Buffer.from(CERTIFICATE, 'base64'))).toBe(
    'CN=\\ \\ al ice\\ \\ ,UID=u,1.2.840.113549.1.9.1=#16056140622e63,2.5.4.5=#130137,2.5.4.43=#0c024142,2.5.4.12=#0c024472,STREET=x\\;y\\#\\<z\\>,OU=b\\=c+O=Müller\\, \\"A\\",C=DE,DC=org',
  )
})

test.each([
  ['DEFAULT', 'CN=Me,O=X', 'CN=Me,O=X'],
  ['RULE:^CN=(.*?),O=.*$/$1/L,DEFAULT', 'CN=Me,O=X', 'me'],
  ['RULE:^CN=(.*?),OU=.*$/$1/, RULE:^.*O=(.*?)$/$1@x/U', 'CN=Me,O=y', 'Y@X'],
])('%s maps %s to %s', (rules, name, mapped) => {
  expect(principalMapping(rules)(name)).toBe(mapped)
})

test('rejects an invalid rule, and a name that no rule matches', () => {
  expect(() => principalMapping('RULE:^CN=(.*)$')).toThrow('expected DEFAULT or RULE')
  expect(() => principalMapping('RULE:^x$/y/')('CN=me')).toThrow('no rule')
})

// The expected names come from SslPrincipalMapper of Apache Kafka 4.4.0.
test.each([
  ['RULE:(?i)^cn=(.*?),.*$/$1/L', 'CN=Alice,O=X', 'alice'],
  ['RULE:^CN=(\\p{Alnum}+),.*$/$1/,DEFAULT', 'CN=alice,O=X', 'alice'],
  ['RULE:^CN=(?<user>[^,]++),OU=(?!test)(\\w+)$/${user}@$2/', 'CN=bob,OU=prod', 'bob@prod'],
  [
    'RULE:^CN=(?<user>[^,]++),OU=(?!test)(\\w+)$/${user}@$2/,DEFAULT',
    'CN=bob,OU=test',
    'CN=bob,OU=test',
  ],
  ['RULE:^CN=(.*)$/\\$1\\/$0/', 'CN=a', '$1/CN=a'],
  ['RULE:^CN=(.*)$/$1@$4/', 'CN=a', 'a@$4'],
  ['RULE:^CN=(.*)$/$12/', 'CN=a', 'a2'],
  ['RULE:(.*)/$1@x/', 'CN=a', 'CN=a@x@x'],
  ['RULE:CN=(.*?)/$1@/', 'CN=a', '@a'],
  ['RULE:^CN=(a)?(b)$/$1$2/U', 'CN=b', 'B'],
  ['RULE:^O=(.*)$/o/ , ,RULE:^CN=DEFAULT$/d/', 'CN=DEFAULT', 'd'],
  ['RULE:^CN=([a-z&&[^x]]+)$/$1/,DEFAULT', 'CN=ax', 'CN=ax'],
])('%s maps %s to %s, as in Java', (rules, name, mapped) => {
  expect(principalMapping(rules)(name)).toBe(mapped)
})

test.each([
  ['RULE:^CN=(.*$/$1/', 'a group is not closed'],
  ['RULE:^CN=(\\p{InGreek}+)$/$1/', '\\p{InGreek} is not supported'],
  ['RULE:^CN=.*$/$1/', '$1 in the replacement does not refer to a group'],
  ['RULE:^CN=(.*)$/$&/', '$ in the replacement does not refer to a group'],
])('%s fails startup with a message that names the rule', (rule, why) => {
  const message = `Invalid rule ${rule} in ssl.principal.mapping.rules: ${why}.`
  expect(() => principalMapping(`RULE:^O=(.*)$/$1/,${rule},DEFAULT`)).toThrow(
    expect.objectContaining({ name: 'StartFailure', message }),
  )
})

test('does not fall through to a later rule when a match is too expensive', () => {
  const map = principalMapping('RULE:^CN=(a+)+b$/$1/,DEFAULT')
  expect(() => map(`CN=${'a'.repeat(60)}`)).toThrow('RULE:^CN=(a+)+b$/$1/ in ssl.principal')
})
