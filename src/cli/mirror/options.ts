// Declares the options of `samsa mirror` and converts them into the mirror's settings.
import { usageFailure } from '../../config/start-failure.ts'
import type { MirrorWishes } from '../../addons/mirror/mirror.ts'
import { Selection } from '../../addons/mirror/selection.ts'
import type { Arguments, CommandDeclaration } from '../arguments.ts'
import { CONFIGURATION_OPTIONS } from '../shared/configuration.ts'
import { CONSOLE_OPTIONS } from '../start/console.ts'

export const mirrorDeclaration = {
  name: 'mirror',
  summary:
    'Runs a broker with a copy of any Kafka cluster: topics, settings, records at their offsets ' +
    'and committed offsets. It only reads there. Ctrl-C stops it, and the same command goes on.',
  operands: [],
  options: {
    from: {
      type: 'string',
      value: 'HOST:PORT',
      doc: 'A broker of the cluster to copy, or several with commas.',
    },
    'command-config': {
      type: 'string',
      value: 'FILE',
      doc: 'How to log in there: the properties of a Java client, such as security.protocol.',
    },
    topic: {
      type: 'string',
      short: 't',
      multiple: true,
      value: 'PATTERN',
      doc: 'Copies these topics, not all; * stands for any text.',
    },
    exclude: { type: 'string', multiple: true, value: 'PATTERN', doc: 'Leaves these topics out.' },
    group: {
      type: 'string',
      short: 'g',
      multiple: true,
      value: 'PATTERN',
      doc: 'Copies the offsets of these groups, not of all.',
    },
    'no-groups': { type: 'boolean', doc: 'Copies no committed offsets.' },
    'max-age': { type: 'string', value: 'TIME', doc: 'Keeps no older records: 30m, 12h, 7d.' },
    'max-size': {
      type: 'string',
      value: 'SIZE',
      doc: 'Keeps at most so much of each partition, the newest: 500KB, 100MB, 2GB.',
    },
    once: { type: 'boolean', doc: 'Copies what is there now, and ends.' },
    refresh: {
      type: 'string',
      value: 'TIME',
      doc: 'Between two looks at topics, settings and groups; 10s.',
    },
    overwrite: {
      type: 'boolean',
      doc: 'Copies topics and groups anew to which local clients have written.',
    },
    port: CONFIGURATION_OPTIONS.port,
    'data-dir': {
      ...CONFIGURATION_OPTIONS['data-dir'],
      doc: 'Directory of the copy; ./samsa-mirror.',
    },
    memory: { type: 'boolean', doc: 'Keeps the copy in memory; it is gone at the end.' },
    set: { ...CONFIGURATION_OPTIONS.set, doc: 'Sets a configuration key of the local broker.' },
    ...CONSOLE_OPTIONS,
    json: { type: 'boolean', doc: 'Prints progress and log as JSON lines.' },
  },
  examples: [
    'samsa mirror --from kafka.example.com:9092',
    "samsa mirror --from kafka:9092 --topic 'orders.*' --max-age 2h --port 19092",
    'samsa mirror --from kafka:9093 --command-config login.properties --once',
  ],
} as const satisfies CommandDeclaration

export type MirrorArguments = Arguments<typeof mirrorDeclaration>['options']

const MS_OF = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const BYTES_OF = { b: 1, kb: 2 ** 10, mb: 2 ** 20, gb: 2 ** 30, tb: 2 ** 40 }
const TIME = { units: new Map(Object.entries(MS_OF)), examples: '10s, 30m, 12h or 7d' }
const SIZE = { units: new Map(Object.entries(BYTES_OF)), examples: '500KB, 100MB or 2GB' }

/**
 * Validates the options and returns the mirror's settings. Throws StartFailure with exit code 2.
 */
export function wishesOf(options: MirrorArguments): MirrorWishes {
  if (options['no-groups'] && options.group.length > 0) {
    throw usageFailure('--group and --no-groups exclude each other.')
  }
  if (options.memory && options.once) {
    throw usageFailure('--memory and --once exclude each other: the copy would be gone at once.')
  }
  return {
    topics: new Selection(
      patterns('--topic', options.topic),
      patterns('--exclude', options.exclude),
    ),
    groups: options['no-groups'] ? undefined : new Selection(options.group),
    maxBytes: amountOf('--max-size', options['max-size'], SIZE),
    maxAgeMs: amountOf('--max-age', options['max-age'], TIME),
    refreshMs: amountOf('--refresh', options.refresh ?? '10s', TIME),
    isOnce: options.once,
    overwrites: options.overwrite,
  }
}

/**
 * Splits and validates topic patterns. Splitting at commas is safe, because topic names cannot
 * contain them.
 */
function patterns(option: string, texts: readonly string[]): string[] {
  const all = texts.flatMap((text) => text.split(','))
  const wrong = all.find((pattern) => !/^[\w.*?-]+$/.test(pattern))
  if (wrong === undefined) return all
  throw usageFailure(
    `${option} is '${wrong}': allowed is the name of a topic, with * for any text and ? for one ` +
      'character.',
  )
}

function amountOf(option: string, text: string | undefined, kind: typeof TIME): number {
  if (text === undefined) return Infinity
  const [, number, unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]+)$/i.exec(text) ?? []
  const amount = Math.round(Number(number) * (kind.units.get(unit.toLowerCase()) ?? 0))
  if (amount > 0) return amount
  throw usageFailure(
    `${option} is '${text}': allowed is a number with a unit, as ${kind.examples}.`,
  )
}
