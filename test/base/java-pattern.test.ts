import { expect, test } from 'vitest'
import { JavaPattern, MatchTooCostly, PatternError } from '../../base/java-pattern.ts'

// Expected results from Java 17: whether the whole text matches, and the text with each match
// replaced by <groups>.
test.each([
  ['(?i)é', 'É', false, 'É'],
  ['(?iu)é', 'É', true, '<É;>'],
  ['a(?i)b|c', 'C', true, '<C;>'],
  ['((?i)a)b', 'AB', false, 'AB'],
  ['(?i:a)(?-i)b', 'Ab', true, '<Ab;>'],
  ['(?i)\\p{Lower}[a-c]', 'XB', true, '<XB;>'],
  ['\\p{Alpha}+', 'aé', false, '<a;>é'],
  ['\\p{IsAlphabetic}\\p{Lu}\\PL\\p{IsGreek}', 'éÄ1α', true, '<éÄ1α;>'],
  ['\\s', '\u00a0', false, '\u00a0'],
  ['\\h\\v', '\u00a0\n', true, '<\u00a0\n;>'],
  ['.', '\u0085', false, '\u0085'],
  ['(?s).', '\n', true, '<\n;>'],
  ['.', '😀', true, '<😀;>'],
  ['\\ud83d\\ude00\\x{1f600}', '😀😀', true, '<😀😀;>'],
  ['a$', 'a\r\n', false, '<a;>\r\n'],
  ['(?m)^a$', 'a\na\n', false, '<a;>\n<a;>\n'],
  ['\\Aa\\Z\\n\\z', 'a\n', true, '<a\n;>'],
  ['\\ba\\B', 'ab aa', false, '<a;>b <a;>a'],
  ['[]a-]+', ']-a', true, '<]-a;>'],
  ['[^a[b]]', 'abc', false, 'ab<c;>'],
  ['[a-z&&[^b]&&[^c]]+', 'abcd', false, '<a;>bc<d;>'],
  ['\\Q.*\\E+', '.**', true, '<.**;>'],
  ['\\0101\\cA\\e\\t', 'A\u0001\u001b\t', true, '<A\u0001\u001b\t;>'],
  ['a*+a', 'aa', false, 'aa'],
  ['(?>a|ab)c', 'abc', false, 'abc'],
  ['(a{1,2}?)(a{2,})', 'aaaa', true, '<aaaa;a;aaa;>'],
  ['(?:(a)|b)+', 'ab', true, '<ab;a;>'],
  ['(a*)*', 'aa', true, '<aa;;><;;>'],
  ['(a)?\\1b', 'b', false, 'b'],
  ['(?i)(?<x>a)\\k<x>\\11', 'aAa1', true, '<aAa1;a;>'],
  ['(?<=a|bc)d(?<!cd)(?=(e))', 'ade bcde', false, 'a<d;e;>e bcde'],
  ['a|ab', 'ab', true, '<a;>b'],
  ['(?:ab){2}+', 'abab', true, '<abab;>'],
])('matches and replaces %s in %j as Java does', (source, text, isMatch, replaced) => {
  const pattern = new JavaPattern(source)
  const shown = (groups) =>
    `<${Array.from({ length: pattern.groupCount + 1 }, (_, i) => `${groups[i] ?? ''};`).join('')}>`
  expect([pattern.matches(text), pattern.replaceAll(text, shown)]).toEqual([isMatch, replaced])
})

const OF_JAVASCRIPT = ['[^]', 'a{', 'a{,2}', '\\y', '\\u{61}', '\\p{Script=Latin}', '[\\b]']
const BROKEN = [
  '(',
  ')',
  '[a',
  '*',
  'a**',
  'a{2,1}',
  '[b-a]',
  '\\',
  '\\k<x>',
  '(?<x>a)(?<x>b)',
  '(?P<x>a)',
]
const LEFT_OUT = [
  '(?x)a b',
  '(?U)\\w',
  '\\p{InGreek}',
  '\\G',
  '\\R',
  '\\X',
  '(?<=a*)b',
  '()*',
  '[a&&]',
]

test.each([...OF_JAVASCRIPT, ...BROKEN, ...LEFT_OUT])('rejects the pattern %s', (source) => {
  expect(() => new JavaPattern(source)).toThrow(PatternError)
})

test('names an unknown group in the error message', () => {
  expect(() => new JavaPattern('\\k<user>')).toThrow('\\k<user> does not refer to an earlier group')
})

test('limits the time and stack depth that a pattern or input can use', () => {
  const long = 'a'.repeat(30_000)
  expect(() => new JavaPattern('('.repeat(30_000))).toThrow(PatternError)
  expect(() => new JavaPattern('(a+)+b').matches('a'.repeat(100))).toThrow(MatchTooCostly)
  expect(() => new JavaPattern('(a|b)*').matches(long)).toThrow(MatchTooCostly)
  expect(new JavaPattern('.*a.*?').matches(long)).toBe(true)
})
