// Patterns as in ECMA 262, and the keywords of each draft of JSON Schema.
import assert from 'node:assert'
import { describe, expect, test } from 'vitest'
import { incompatibilities, parseSchema } from '../../../../src/addons/registry/formats/format.ts'
import type { JsonSchema } from '../../../../src/addons/registry/formats/json-schema/document.ts'
import { jsonValidator } from '../../../../src/addons/registry/formats/json-schema/validation.ts'
import { parseJson } from '../../../../src/addons/registry/formats/json.ts'
import { fullTest } from '../../../support/full-test.ts'

const DRAFT_4 = { $schema: 'http://json-schema.org/draft-04/schema#' }
const DRAFT_7 = { $schema: 'http://json-schema.org/draft-07/schema#' }
const DRAFT_2019 = { $schema: 'https://json-schema.org/draft/2019-09/schema' }
const [string, number] = [{ type: 'string' }, { type: 'number' }]

function parse(schema, others = {}) {
  const references = Object.entries(others).map(([name, each]) => ({
    name,
    text: JSON.stringify(each),
  }))
  return parseSchema({ type: 'JSON', text: JSON.stringify(schema), references }, { isNew: true })
}

/** true, false, or the error message if the value cannot be checked. */
function verdicts(schema, values: unknown[], others = {}) {
  const model = parse(schema, others).model as JsonSchema
  return values.map((value) => {
    try {
      jsonValidator(model)(parseJson(JSON.stringify(value)))
      return true
    } catch (error) {
      const { message } = error as Error
      return message.includes('cannot be checked') ? message : false
    }
  })
}

describe('a pattern', () => {
  const TEXTS = [
    '',
    'a',
    'b',
    'ab',
    'aab',
    'abab',
    'ba',
    'abc\n',
    'abc',
    'é',
    'Ω',
    '😀',
    '\u00a0',
    '\x85',
    '\v',
    '\0',
    '\b',
    '\n',
    '1-2',
    'a b',
    '&',
    '[',
    'y{',
    'a]',
    'k',
    '\\c',
    '8',
  ]

  test.each([
    ...String.raw`^\p{Script=Latin}+$ ^\p{Letter}$ \P{scx=Grek} ^\p{Emoji_Presentation}$ ^abc$ ^\s$ ^\S$ ^.$ \v \0 [\b] \cj
      ^[^]$ [] [a&&b] [[] ^\u{1F600}$ ^\ud83d\ude00$ [\u{1F600}-\u{1F64F}] (?<=a+)b (?<!^a*)b ^(a)?\1b ^\1(a) (?<=\1(a))b
      ^(?:(a)|b)*\1$ (?<first_one>a)\k<first_one> ^(a*)*$ ^(?:a?){3}b ^(?=(a+))\1b ^(ab){1,2}?$ \bb a\B ()+ ^[^\d\s]{2}$`
      .split(/\s+/)
      .map((source) => [source, 'u']),
    ...String.raw`^\d\-\d$ ^[\w-.]+$ \y{ a] \k \c [\8] [\1-\12]`
      .split(' ')
      .map((source) => [source, '']),
  ])('%s matches as in JavaScript', (pattern, flags) => {
    const expected = TEXTS.map((text) => new RegExp(pattern, flags).test(text))
    expect(verdicts({ pattern }, TEXTS)).toEqual(expected)
  })

  fullTest('matches as in JavaScript for generated patterns', () => {
    let state = 1
    const pick = (all) => all[(state = (state * 48_271) % 2_147_483_647) % all.length]
    const quantifier = () => pick(['', '', '', '*', '+', '?', '*?', '+?', '{2}', '{0,2}', '{1,}?'])
    const sequence = (depth) => Array.from({ length: pick([1, 2, 3]) }, () => term(depth)).join('')
    const term = (depth) => {
      const kind = pick(depth === 0 ? [0, 0, 0, 1] : [0, 0, 1, 2, 2, 3])
      if (kind === 0) return pick(['a', 'b', '.', '[^a]', '\\1', '\\2']) + quantifier()
      if (kind === 1) return pick(['^', '$', '\\b'])
      const body = sequence(depth - 1) + pick(['', `|${sequence(depth - 1)}`])
      return kind === 2
        ? `(${body})${quantifier()}`
        : `(${pick(['?=', '?!', '?<=', '?<!'])}${body})`
    }
    const texts = ['', 'a', 'b', 'ab', 'aa', 'ba b', 'abab', 'bbaa']
    for (let i = 0; i < 500; i++) {
      const pattern = `${sequence(2)}()()`
      const expected = texts.map((text) => new RegExp(pattern, 'u').test(text))
      assert.deepStrictEqual(verdicts({ pattern }, texts), expected, pattern)
    }
  })

  test.each([
    [String.raw`(?i)\Aabc\z`, 'ABC', 'AabcZ'],
    [String.raw`^\p{Alnum}++$`, 'a1', 'é'],
    ['^[a-z&&[^b]]$', 'a', 'b]'],
  ])('%s, which only Java understands, keeps its meaning', (pattern, good, bad) => {
    expect(verdicts({ pattern }, [good, bad])).toEqual([true, false])
  })

  test.each(String.raw`\p{InGreek} ^a\Rb$ ^\X$ \Ga`.split(' '))(
    '%s, which cannot be matched, can be registered, and fails the values that need it',
    (pattern) => {
      for (const schema of [{ pattern }, { patternProperties: { [pattern]: true } }]) {
        expect(() => parse(schema)).not.toThrow()
      }
      const stored = parseSchema({ type: 'JSON', text: JSON.stringify({ pattern }) })
      expect(() => jsonValidator(stored.model as JsonSchema)('aRb')).toThrow('is not supported')
      expect(verdicts({ $ref: 'a.json' }, [1], { 'a.json': { pattern } })).toEqual([true])
    },
  )

  test('may backtrack as much as earlier releases allowed', () => {
    expect(verdicts({ not: { pattern: '[a-z]+\\d' } }, ['a'.repeat(440)])).toEqual([true])
  })

  test('may repeat a group thousands of times', () => {
    const pattern = '^(?:[A-Za-z0-9+/]{4})*$'
    expect(verdicts({ pattern }, ['abcd'.repeat(20_000), `${'abcd'.repeat(20_000)}a`])).toEqual([
      true,
      false,
    ])
  })

  test.each(['^(a|a)*$', '^(?=(a*)*c)', '(?:){999999999}', '(?<=c(a*)*)b'])(
    '%s is stopped when it needs too many steps',
    (pattern) => {
      expect(verdicts({ pattern }, [`${'a'.repeat(50)}b`])).toEqual([
        expect.stringMatching(/cannot be checked.*it needs over \d+ steps/),
      ])
    },
  )
})

describe("a keyword that the schema's draft does not define", () => {
  test.each([
    { ...DRAFT_7, $defs: { note: 'text', other: { type: 'text' } } },
    { $defs: { note: 'text' } },
    { ...DRAFT_7, $defs: 1, prefixItems: 1, dependentRequired: 1, minContains: 'x' },
    {
      ...DRAFT_7,
      unevaluatedProperties: false,
      dependentRequired: { a: ['b'] },
      $dynamicRef: '#nothing',
    },
    { ...DRAFT_4, const: 1, if: 'text', propertyNames: false },
    { ...DRAFT_2019, prefixItems: 'text' },
  ])('is ignored and stays in the text: %j', (schema) => {
    expect(verdicts(schema, [{ a: 1 }])).toEqual([true])
    expect(parse(schema).canonical).toBe(JSON.stringify(schema))
    expect(JSON.parse(parse(schema).normalized())).toEqual(schema)
    expect(incompatibilities(parse(schema), parse({}))).toEqual([])
  })

  test('is checked in the draft that has it', () => {
    expect(() => parse({ ...DRAFT_2019, $defs: { note: 'text' } })).toThrow(
      '#/$defs/note must be a schema',
    )
  })

  test.each(['#/$defs/a', 'a.json', '#name'])('can hold the target of the $ref %s', ($ref) => {
    const a = { ...string, ...($ref === 'a.json' ? { $id: $ref } : { $anchor: 'name' }) }
    expect(
      verdicts({ ...DRAFT_7, items: { $ref }, $defs: { note: 'text', a } }, [['a'], [1]]),
    ).toEqual([true, false])
  })
})

describe('the base URI', () => {
  const siblings = {
    $id: 'http://example.org/base/',
    definitions: {
      far: { $id: 'http://example.org/a.json', ...string },
      near: { $id: 'a.json', ...number },
    },
    allOf: [{ $id: 'http://example.org/', $ref: 'a.json' }],
  }

  test('is changed by $id beside $ref only from draft 2019-09 on', () => {
    expect(verdicts({ ...DRAFT_7, ...siblings }, [1, 'a'])).toEqual([true, false])
    expect(verdicts({ ...DRAFT_2019, ...siblings }, [1, 'a'])).toEqual([false, true])
  })

  test('is that of the embedded schema that a JSON pointer passes through', () => {
    const inner = { $id: 'a.json', items: { $ref: '#/definitions/b' }, definitions: { b: string } }
    const schema = { $ref: '#/$defs/a/items', $defs: { a: inner }, definitions: { b: number } }
    expect(verdicts(schema, ['a', 1])).toEqual([true, false])
  })

  test('is not changed by "id" after draft 4', () => {
    const schema = {
      ...DRAFT_7,
      definitions: { a: string },
      items: { id: 'list', items: { $ref: '#/definitions/a' } },
    }
    expect(verdicts(schema, [[['a']], [[1]]])).toEqual([true, false])
  })
})

test('a referenced schema is read by its own draft', () => {
  const other = { definitions: { a: string }, $ref: '#/definitions/a', maxLength: 1 }
  expect(
    verdicts({ ...DRAFT_7, $ref: 'a.json' }, ['ab'], { 'a.json': { ...DRAFT_2019, ...other } }),
  ).toEqual([false])
  expect(
    verdicts({ ...DRAFT_2019, $ref: 'a.json' }, ['ab'], { 'a.json': { ...DRAFT_7, ...other } }),
  ).toEqual([true])
})
