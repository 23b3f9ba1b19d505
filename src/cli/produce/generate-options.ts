// The options of `samsa produce --generate`.
import { usageFailure } from '../../../base/start-failure.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { integerOption, pairOption, timeOption } from '../shared/option-values.ts'
import { FORMAT_OPTIONS } from './form-options.ts'

export const GENERATE_OPTIONS = {
  generate: {
    type: 'string',
    value: 'N',
    heading: 'Generated records',
    brief: 'Send N records generated from the schema',
    doc: 'Send N records generated from the schema, instead of reading standard input',
  },
  rate: { type: 'string', value: 'N', doc: 'Generate N records per second (default: no limit)' },
  'random-seed': {
    type: 'string',
    value: 'N',
    brief: 'Repeat the records of the same N and --start-time',
    doc: 'Generate the same records for the same N and --start-time (default: a new seed)',
  },
  'start-time': {
    type: 'string',
    value: 'TIME',
    brief: 'Give the first record this time (default: now)',
    doc:
      'Give the first generated record this time: a date, epoch milliseconds, or a duration ago ' +
      'such as 2h (default: each record has the current time)',
  },
  set: {
    type: 'string',
    multiple: true,
    value: 'FIELD=VALUE',
    brief: 'Give a field a fixed value (repeatable)',
    doc: 'Give a generated field a fixed value, as in customer.city=Oslo (repeatable)',
  },
  'set-key': { type: 'string', multiple: true, value: 'FIELD=VALUE', doc: 'Like --set, for keys' },
  'keys-from': {
    type: 'string',
    multiple: true,
    value: 'FIELD=TOPIC',
    brief: 'Fill a field with the keys of TOPIC (repeatable)',
    doc: 'Give a generated field one of the keys of TOPIC, so that the topics join (repeatable)',
  },
} as const

export interface Generation {
  readonly count: number
  /** Records per second. */
  readonly rate: number | undefined
  readonly randomSeed: number
  readonly startMs: number | undefined
  readonly keyField: string | undefined
  /** The topic whose keys each field takes. */
  readonly keysFrom: readonly { readonly name: string; readonly value: string }[]
  readonly fixed: Readonly<Record<'key' | 'value', ReadonlyMap<string, string>>>
}

type Options = Arguments<{
  name: string
  summary: string
  operands: []
  options: typeof GENERATE_OPTIONS & typeof FORMAT_OPTIONS
}>['options'] &
  Readonly<Record<string, unknown>>

const MAX_RANDOM_SEED = 2 ** 32 - 1
const MAX_START_MS = Date.UTC(9000, 0)
const MIN_RATE = 0.001
/** Matches the value in `a=1,b=2`, which other tools read as two fields, unless it is JSON. */
const SEVERAL_PAIRS = /^(?!["[{]).*?, ?[\w.]+=/

/** Returns undefined without --generate. Throws StartFailure. */
export function generationOf(context: CommandContext, options: Options): Generation | undefined {
  const isGiven = (name: string) => [options[name] ?? false].flat().some((each) => each !== false)
  const count = integerOption('--generate', options.generate)
  if (count === undefined) {
    const stray = Object.keys(GENERATE_OPTIONS).find(isGiven)
    if (stray === undefined) return undefined
    throw usageFailure(`--${stray} requires --generate N.`)
  }
  checkCombination(isGiven)
  const invalid = (name: 'rate' | 'random-seed' | 'start-time', expected: string) =>
    usageFailure(`Invalid value '${options[name]}' for --${name}: expected ${expected}.`)
  const rate = options.rate === undefined ? undefined : Number(options.rate)
  if (rate !== undefined && !(rate >= MIN_RATE))
    throw invalid('rate', `the records per second, such as 100 or 0.5 (at least ${MIN_RATE})`)
  const randomSeed =
    integerOption('--random-seed', options['random-seed']) ?? context.random.uint32()
  if (randomSeed > MAX_RANDOM_SEED)
    throw invalid('random-seed', `an integer from 0 to ${MAX_RANDOM_SEED}`)
  const start = options['start-time']
  const startMs =
    start === undefined ? undefined : timeOption('--start-time', start, context.clock.now())
  if ((startMs ?? 0) >= MAX_START_MS) throw invalid('start-time', 'a time before the year 9000')
  const fixedBy = (option: 'set' | 'set-key') => {
    const pairs = options[option].map((text) => pairOption(`--${option}`, text, 'FIELD=VALUE'))
    for (const { name, value } of pairs) {
      if (!SEVERAL_PAIRS.test(value)) continue
      throw usageFailure(
        `The field ${name} would get the whole text '${value}'. To set several fields, repeat ` +
          `--${option}. To set this text, write it as a JSON string, in double quotes.`,
      )
    }
    return new Map(pairs.map(({ name, value }) => [name, value]))
  }
  const fixed = { key: fixedBy('set-key'), value: fixedBy('set') }
  const keysFrom = options['keys-from'].map((one) => pairOption('--keys-from', one, 'FIELD=TOPIC'))
  return { count, rate, keysFrom, randomSeed, startMs, keyField: options['key-field'], fixed }
}

function checkCombination(isGiven: (option: string) => boolean): void {
  const ofInput = ['json', 'key-separator', ...Object.keys(FORMAT_OPTIONS)]
  const stray = ofInput.find((name) => name !== 'key-field' && isGiven(name))
  if (stray !== undefined)
    throw usageFailure(`Cannot use --${stray} with --generate, which reads no input.`)
  if (!isGiven('schema-registry') && !isGiven('value-schema'))
    throw usageFailure(
      '--generate needs a schema. Pass --schema-registry URL or --value-schema FILE.',
    )
  if (!isGiven('set-key')) return
  if (isGiven('key-field'))
    throw usageFailure('Cannot use --set-key with --key-field. Set that field with --set.')
  if (!isGiven('key-schema') && !isGiven('key-subject'))
    throw usageFailure('--set-key requires --key-schema or --key-subject.')
}
