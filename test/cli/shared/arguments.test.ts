import { expect, expectTypeOf, test } from 'vitest'
import {
  type CommandDeclaration,
  helpOf,
  parseArguments,
} from '../../../src/cli/shared/arguments.ts'

const declaration = {
  name: 'sail',
  summary: 'Sails',
  operands: ['TO', '[VIA...]'],
  options: {
    speed: { type: 'string', short: 's', value: 'KNOTS', doc: 'How fast.' },
    flag: { type: 'string', multiple: true, doc: 'A flag to fly.' },
    night: { type: 'boolean', doc: 'Sails in the dark.' },
  },
} as const satisfies CommandDeclaration

test('parses options, repeated options and operands in any order', () => {
  const { options, operands } = parseArguments(declaration, [
    'Cadiz',
    '--flag=a',
    '-s',
    '-7',
    '--night',
    '--flag',
    'b',
    '--',
    '--odd',
  ])
  expectTypeOf(options.speed).toEqualTypeOf<string | undefined>()
  expectTypeOf(options.night).toEqualTypeOf<boolean>()
  expect(options).toEqual({ speed: '-7', flag: ['a', 'b'], night: true })
  expect(operands).toEqual(['Cadiz', '--odd'])
})

test.each([
  [['x', '--spead', '3'], 'Unknown option --spead for samsa sail. Did you mean --speed?'],
  [
    ['x', '--toString'],
    "Unknown option --toString for samsa sail. Run 'samsa sail --help' for usage.",
  ],
  [['x', '--speed'], 'Option --speed requires a value (KNOTS).'],
  [['x', '--speed', '--night'], 'Option --speed requires a value (KNOTS).'],
  [['x', '--night=1'], 'Option --night does not take a value.'],
  [[], "Missing argument TO. Run 'samsa sail --help' for usage."],
])('rejects %j with an error message', (words, sentence) => {
  expect(() => parseArguments(declaration, words)).toThrow(sentence)
})

test('names an unexpected extra operand', () => {
  const closed = { ...declaration, operands: ['[TO]'] } as const
  expect(() => parseArguments(closed, ['a', 'b'])).toThrow("Unexpected argument 'b'")
})

test('the help shows usage and aligned options', () => {
  expect(helpOf(declaration)).toBe(
    'Sails.\n\nUsage: samsa sail TO [VIA...] [OPTIONS]\n\n' +
      'Options:\n' +
      '  -s, --speed KNOTS  How fast.\n' +
      '  --flag VALUE       A flag to fly.\n' +
      '  --night            Sails in the dark.\n',
  )
})

test('the help groups options, prefers their brief text, and then names the reference', () => {
  const options = {
    speed: { type: 'boolean', actions: ['race'], doc: 'Go fast, in detail', brief: 'Go fast' },
    'a-name-that-is-much-too-long': { type: 'boolean', doc: 'Wrap' },
    rope: { type: 'boolean', heading: 'Options of moor', actions: ['moor'], doc: 'Tie up' },
  } as const
  expect(
    helpOf({ ...declaration, options })
      .split('\n\n')
      .slice(2),
  ).toEqual([
    'Options:\n  --speed  race: Go fast\n  --a-name-that-is-much-too-long\n           Wrap',
    'Options of moor:\n  --rope  Tie up',
    'See docs/reference/commands.md in the Samsa package for details.\n',
  ])
})
