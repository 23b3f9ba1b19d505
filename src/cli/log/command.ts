// `samsa log dump|verify|index|repair PATH` prints, checks or truncates the files of a partition or
// a data directory. Only `repair --cut` writes, so the other actions also work while a broker is
// running. In that case a notice is printed, because the newest files are still being written.
import { ownValue } from '../../../base/own-value.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../arguments.ts'
import type { CommandContext } from '../context.ts'
import { dump } from './dump.ts'
import { printIndex } from './indexes.ts'
import { type Place, placeOf } from './place.ts'
import { repair } from './repair.ts'
import { verify } from './verify.ts'
import { usageFailure } from '../../config/start-failure.ts'

export const logDeclaration = {
  name: 'log',
  summary: 'Prints and checks the files of logs; changes nothing but with repair --cut.',
  operands: ['dump|verify|index|repair', 'PATH'],
  options: {
    topic: { type: 'string', short: 't', value: 'NAME', doc: 'This topic of a data directory.' },
    partition: { type: 'string', short: 'p', value: 'N', doc: 'This partition of the topic.' },
    records: { type: 'boolean', short: 'r', doc: 'dump: the records of each batch too.' },
    from: { type: 'string', value: 'OFFSET', doc: 'dump: from the batch with this offset on.' },
    max: { type: 'string', short: 'n', value: 'N', doc: 'dump, index: ends after so many lines.' },
    deep: { type: 'boolean', doc: 'verify: decompresses every batch and looks at its records.' },
    notes: { type: 'boolean', doc: 'verify: prints what is worth knowing and not wrong, too.' },
    cut: {
      type: 'boolean',
      doc: 'repair: cuts damaged logs; without it, says where and what would be lost.',
    },
    json: { type: 'boolean', doc: 'One JSON object a line.' },
  },
  examples: [
    'samsa log verify samsa-data',
    'samsa log dump samsa-data --topic orders --records --max 20',
    'samsa log dump samsa-data/orders-0/00000000000000000000.snapshot',
    'samsa log index samsa-data/orders-0',
    'samsa log repair samsa-data/orders-0',
  ],
} as const satisfies CommandDeclaration

export type LogOptions = Arguments<typeof logDeclaration>['options']

export interface LogRequest {
  readonly context: CommandContext
  readonly place: Place
  readonly options: LogOptions
  /** Whether a running broker has the directory open. */
  readonly isLive: boolean
  readonly max: number
  readonly from: number
}

const ACTIONS: Readonly<Record<string, (request: LogRequest) => Promise<number>>> = {
  dump,
  verify,
  index: printIndex,
  repair,
}

/** Resolves with exit code 0, or 1 if corruption was found. */
export async function log(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(logDeclaration, words)
  const [action, path] = operands as [string, string]
  const act = ownValue(ACTIONS, action)
  if (act === undefined) {
    throw usageFailure(
      `samsa log does not know '${action}': allowed is dump, verify, index or repair.`,
    )
  }
  const max = numberOf('--max', options.max) ?? Infinity
  const from = numberOf('--from', options.from) ?? 0
  const partition = numberOf('--partition', options.partition)
  if (options.cut && action !== 'repair') throw usageFailure('--cut goes with samsa log repair.')
  const place = placeOf(context.fs, path, { topic: options.topic, partition })
  const isLive = await isHeld(context, place.dataDirectory)
  if (isLive) {
    context.error(
      `samsa: a broker has ${place.dataDirectory} open; what it is writing is not judged.\n`,
    )
  }
  return act({ context, place, options, isLive, max, from })
}

/**
 * Whether a broker holds the directory's lock. If the lock cannot be checked, the directory is read
 * anyway.
 */
function isHeld(context: CommandContext, directory: string): Promise<boolean> {
  return context.fs.isHeld(directory).catch(() => false)
}

function numberOf(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw usageFailure(`${option} is '${text}': allowed is a whole number from 0.`)
}
