import { expect, test } from 'vitest'
import { distinguishedName, principalMapping } from '../../src/security/certificate-principal.ts'

test('a name has the order and the attributes of Java', () => {
  expect(distinguishedName('C=DE\nO=A\\, B\nOU=x+CN=y')).toBe('OU=x+CN=y,O=A\\, B,C=DE')
  expect(distinguishedName('CN=me\nemailAddress=a@b.c')).toBe(
    '1.2.840.113549.1.9.1=#16056140622e63,CN=me',
  )
})

test.each([
  ['DEFAULT', 'CN=Me,O=X', 'CN=Me,O=X'],
  ['RULE:^CN=(.*?),O=.*$/$1/L,DEFAULT', 'CN=Me,O=X', 'me'],
  ['RULE:^CN=(.*?),OU=.*$/$1/, RULE:^.*O=(.*?)$/$1@x/U', 'CN=Me,O=y', 'Y@X'],
])('%s makes of %s the name %s', (rules, name, mapped) => {
  expect(principalMapping(rules)(name)).toBe(mapped)
})

test('a wrong rule is refused, and a name that no rule fits', () => {
  expect(() => principalMapping('RULE:^CN=(.*)$')).toThrow('is no rule')
  expect(() => principalMapping('RULE:^x$/y/')('CN=me')).toThrow('no rule')
})

// The names are those that SslPrincipalMapper of Apache Kafka 4.4.0 gave.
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
])('as in Java, %s makes of %s the name %s', (rules, name, mapped) => {
  expect(principalMapping(rules)(name)).toBe(mapped)
})

test.each([
  ['RULE:^CN=(.*$/$1/', 'a group is not closed'],
  ['RULE:^CN=(\\p{InGreek}+)$/$1/', '\\p{InGreek} is not known here'],
  ['RULE:^CN=.*$/$1/', '$1 in its replacement names no group'],
  ['RULE:^CN=(.*)$/$&/', '$ in its replacement names no group'],
])('%s ends the start with a sentence that names it', (rule, why) => {
  const message = `ssl.principal.mapping.rules: the rule ${rule} cannot be used: ${why}.`
  expect(() => principalMapping(`RULE:^O=(.*)$/$1/,${rule},DEFAULT`)).toThrow(
    expect.objectContaining({ name: 'StartFailure', message }),
  )
})

test('a name on which a rule gives up gets none from a later rule', () => {
  const map = principalMapping('RULE:^CN=(a+)+b$/$1/,DEFAULT')
  expect(() => map(`CN=${'a'.repeat(60)}`)).toThrow('RULE:^CN=(a+)+b$/$1/ of ssl.principal')
})
