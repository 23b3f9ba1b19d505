import { expect, test } from 'vitest'
import { parseJaasConfig, parseJaasFile } from '../../src/security/jaas.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule'

test('parses quoted and unquoted options in sasl.jaas.config', () => {
  const text = `${PLAIN} required username="admin" password='a "b" \\'c\\'' user_x=plain;`
  const { className, options } = parseJaasConfig(text)
  expect(className).toBe(PLAIN)
  expect([...options]).toEqual([
    ['username', 'admin'],
    ['password', `a "b" 'c'`],
    ['user_x', 'plain'],
  ])
})

test('parses a JAAS file with sections, comments and several modules', () => {
  const file = parseJaasFile(`
    /* brokers */
    KafkaServer { // who may come in
      ${PLAIN} required
        user_a="1"
        user_b="2; # no comment";
      other.Module optional;
    };
    client.KafkaClient { ${PLAIN} Required username="x"; };
  `)
  expect([...file.keys()]).toEqual(['KafkaServer', 'client.KafkaClient'])
  expect(file.get('KafkaServer')).toHaveLength(2)
  expect(file.get('KafkaServer')[0].options.get('user_b')).toBe('2; # no comment')
})

test.each([
  [`${PLAIN} required a="b"`, /a semicolon/],
  [`${PLAIN} a="secret";`, /one of required, requisite/],
  [`${PLAIN} required a "secret";`, /'=' is missing after the option name at line 1, column 66/],
  ['X required password=my secret;', /'=' is missing after the option name at line 1, column 24/],
  ['X required\n  password="my"secret"x";', /option name at line 2, column 16/],
  ['X required password=my secret=;', /a value is missing/],
  ['X required password=my;secret;', /a control flag is missing/],
  ['X required password=my;secret word;', /one of required, requisite/],
  ['X required password=my;secret required', /a semicolon/],
  [`${PLAIN} required a="secret;`, /a closing quote is missing/],
  ['', /login module, but found 0/],
  [`${PLAIN} required; ${PLAIN} required;`, /login module, but found 2/],
])('rejects %j without revealing its values', (text, message) => {
  expect(() => parseJaasConfig(text)).toThrow(message)
  expect(() => parseJaasConfig(text)).not.toThrow(/secret/)
})

test('ignores invisible trailing characters and rejects typographic quotes', () => {
  const text = 'org.x.Module required a="b";'
  for (const end of ['\r\n', '\u001a', '\u200b', '\u00a0']) {
    expect(parseJaasConfig(text + end).options.get('a')).toBe('b')
  }
  expect(() => parseJaasConfig(text.replace('"b"', '“b”'))).toThrow(/typographic quotes/)
})

test('does not reveal a part of a password that is parsed as a section name', () => {
  const parse = () => parseJaasFile('KafkaServer { X required password=my;};secret; };')
  expect(parse).toThrow("'{' is missing after the section name at line 1, column 40")
})
