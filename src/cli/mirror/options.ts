// Declares the options of `samsa mirror` and converts them into the mirror's settings.
import { usageFailure } from '../../../base/start-failure.ts'
import type { MirrorConfig } from '../../addons/mirror/mirror.ts'
import { Selection } from '../../addons/mirror/selection.ts'
import { type Arguments, type CommandDeclaration, splitList } from '../shared/arguments.ts'
import { CONFIGURATION_OPTIONS, CONSOLE_OPTIONS } from '../../project/options.ts'

export const mirrorDeclaration = {
  name: 'mirror',
  summary:
    'Run a local broker with a copy of any Kafka cluster: its topics, topic configs, ' +
    'records with their original offsets, and committed offsets. The source cluster is only ' +
    'read. Press Ctrl-C to stop, and run the same command again to resume',
  operands: [],
  options: {
    from: {
      type: 'string',
      value: 'HOST:PORT',
      doc: 'Copy the cluster with these comma-separated bootstrap servers (required)',
    },
    'command-config': {
      type: 'string',
      value: 'FILE',
      doc:
        'Read the TLS and SASL settings for the source cluster from a Java client properties ' +
        'file',
    },
    topic: {
      type: 'string',
      short: 't',
      multiple: true,
      value: 'PATTERN',
      doc:
        'Copy only matching topics and _schemas, where * matches any text (repeatable, default: ' +
        'all topics)',
    },
    exclude: {
      type: 'string',
      multiple: true,
      value: 'PATTERN',
      doc: 'Skip matching topics (repeatable)',
    },
    group: {
      type: 'string',
      short: 'g',
      multiple: true,
      value: 'PATTERN',
      doc:
        'Copy committed offsets only for matching groups, where * matches any text ' +
        '(repeatable, default: all groups)',
    },
    'no-groups': { type: 'boolean', doc: 'Do not copy committed offsets' },
    'max-age': {
      type: 'string',
      value: 'TIME',
      doc: 'Keep only records newer than TIME, such as 30m, 12h or 7d (default: no limit)',
    },
    'max-size': {
      type: 'string',
      value: 'SIZE',
      doc:
        'Keep only the newest records of each partition, up to SIZE, such as 500KB, 100MB ' +
        'or 2GB (default: no limit)',
    },
    once: { type: 'boolean', doc: 'Copy the current data and exit' },
    refresh: {
      type: 'string',
      value: 'TIME',
      doc: 'Check for changed topics, configs and groups at this interval (default: 10s)',
    },
    overwrite: {
      type: 'boolean',
      doc:
        'Discard changes that local clients made to mirrored topics and groups, and copy ' +
        'them again from the source',
    },
    port: CONFIGURATION_OPTIONS.port,
    'data-dir': {
      ...CONFIGURATION_OPTIONS['data-dir'],
      doc: 'Store the copy in DIR (default: ./samsa-mirror)',
    },
    memory: { type: 'boolean', doc: 'Keep the copy in memory only and discard it on exit' },
    set: {
      ...CONFIGURATION_OPTIONS.set,
      doc: 'Set a configuration key of the local broker (repeatable)',
    },
    ...CONSOLE_OPTIONS,
    json: { type: 'boolean', doc: 'Print progress and log messages as JSON lines' },
  },
  examples: [
    'samsa mirror --from kafka.example.com:9092',
    "samsa mirror --from kafka:9092 --topic 'orders.*' --max-age 2h --port 19092",
    'samsa mirror --from kafka:9093 --command-config login.properties --once',
  ],
} as const satisfies CommandDeclaration

export type MirrorArguments = Arguments<typeof mirrorDeclaration>['options']

const MS_PER_UNIT = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const BYTES_PER_UNIT = { b: 1, kb: 2 ** 10, mb: 2 ** 20, gb: 2 ** 30, tb: 2 ** 40 }
const TIME = { units: new Map(Object.entries(MS_PER_UNIT)), examples: '10s, 30m, 12h or 7d' }
const SIZE = { units: new Map(Object.entries(BYTES_PER_UNIT)), examples: '500KB, 100MB or 2GB' }

/**
 * Validates the options and returns the mirror's settings. Throws StartFailure with exit code 2.
 */
export function mirrorSettingsOf(options: MirrorArguments): MirrorConfig {
  if (options['no-groups'] && options.group.length > 0) {
    throw usageFailure('--group and --no-groups cannot be used together.')
  }
  if (options.memory && options.once) {
    throw usageFailure(
      '--memory and --once cannot be used together, because the copy would be discarded ' +
        'immediately.',
    )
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
  const all = texts.flatMap(splitList)
  const wrong = all.find((pattern) => !/^[\w.*?-]+$/.test(pattern))
  if (wrong === undefined) return all
  throw usageFailure(
    `Invalid value '${wrong}' for ${option}: expected a topic name or a pattern such as ` +
      "'orders-*'. Use only letters, digits, '.', '_', '-' and the wildcards * and ?.",
  )
}

function amountOf(option: string, text: string | undefined, kind: typeof TIME): number {
  if (text === undefined) return Infinity
  const [, number, unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]+)$/i.exec(text) ?? []
  const amount = Math.round(Number(number) * (kind.units.get(unit.toLowerCase()) ?? 0))
  if (amount > 0) return amount
  throw usageFailure(
    `Invalid value '${text}' for ${option}: expected a number with a unit, such as ` +
      `${kind.examples}.`,
  )
}
