// A directory changes hands: one side fills it and ends, the other serves exactly that, adds more and
// ends, and the first one goes on with all of it. Views are taken through the wire and compared line by
// line; what either side says in its log about repairs counts as well.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { ApacheVersion } from '../../apache/libs.ts'
import type { Trial } from '../trial.ts'
import { until } from '../../kit/until.ts'
import { type BrokerName, type Ending, format, newPlace, type Place } from './host.ts'
import { type Running, start } from './host.ts'
import { FIRST_WITH_SCRAM, type Level, NEWER_LEVELS, NEWEST_OF, OLDER_LEVELS } from './levels.ts'
import { DEAD_LETTER_CONFIG } from './shared-records.ts'
import { PATIENT_GROUPS } from './newer-groups.ts'
import { differences, finalizedLevels, type View, viewOf } from './view.ts'
import { begin, foreignState, goOn, type Past } from './workload.ts'

type Origin = 'samsa' | 'samsa standalone' | 'apache static' | 'apache standalone'

interface Cell {
  readonly origin: Origin
  readonly version: ApacheVersion
  readonly ending: Ending
  /** The default of that version without. */
  readonly level?: Level
}

const ORIGINS: readonly Origin[] = [
  'samsa',
  'samsa standalone',
  'apache static',
  'apache standalone',
]
export const VERSIONS: readonly ApacheVersion[] = ['4.4.0', '4.3.1', '3.9.2']

/** Every origin with every version and both endings. */
export const PRODUCT: readonly Cell[] = ORIGINS.flatMap((origin) =>
  VERSIONS.flatMap((version) =>
    (['stop', 'kill'] as const).map((ending) => ({ origin, version, ending })),
  ),
)

/** Every older level with every version. Who formats it and how they end take turns, so that each level is
 * made by both programs and meets both endings. */
export const AT_OLDER_LEVELS: readonly Cell[] = OLDER_LEVELS.flatMap((level, row) =>
  VERSIONS.map((version, column) => ({
    origin: (row + column) % 2 === 0 ? 'samsa' : 'apache static',
    version,
    ending: (row + 2 * column) % 4 < 2 ? 'stop' : 'kill',
    level,
  })),
)

/** Each level of Apache Kafka 4 with every version that can be at it, made by both programs. */
export const AT_NEWER_LEVELS: readonly Cell[] = NEWER_LEVELS.flatMap((level, row) =>
  VERSIONS.filter((version) => NEWEST_OF[version].number >= level.number).flatMap(
    (version, column) =>
      (['apache static', 'samsa standalone'] as const).map((origin, i) => ({
        origin,
        version,
        ending: (row + column + i) % 2 === 0 ? ('stop' as const) : ('kill' as const),
        level,
      })),
  ),
)

/** The level that is farthest from what the others are at. */
const AT_OLDEST_LEVEL: Cell = {
  origin: 'samsa',
  version: '4.4.0',
  ending: 'stop',
  level: OLDER_LEVELS[0]!,
}

/** Each origin, each version and both endings at least once; docs/moving.md adds a clean stop of ours. */
export const CHOSEN: readonly Cell[] = [
  { origin: 'samsa', version: '4.4.0', ending: 'kill' },
  { origin: 'apache static', version: '4.4.0', ending: 'stop' },
  { origin: 'samsa standalone', version: '4.3.1', ending: 'stop' },
  { origin: 'apache standalone', version: '3.9.2', ending: 'kill' },
  AT_OLDEST_LEVEL,
]

const CONFIG = {
  ...PATIENT_GROUPS,
  ...DEAD_LETTER_CONFIG,
  // Small, so that each side also writes and reads snapshots of the metadata.
  'metadata.log.max.record.bytes.between.snapshots': '3000',
  // Where a log begins is written from time to time, and kill -9 must not come before.
  'log.flush.start.offset.checkpoint.interval.ms': '1000',
}

/** Who formats and runs it first and last, and who runs it in between. */
function brokersOf({ origin, version }: Cell): { one: BrokerName; other: BrokerName } {
  const isOurs = origin.startsWith('samsa')
  return isOurs ? { one: 'samsa', other: version } : { one: version, other: 'samsa' }
}

/** For the reader, and for `--scenario=TEXT`. */
export function titleOf(cell: Cell): string {
  const { origin, ending, level } = cell
  const { one, other } = brokersOf(cell)
  const at = level === undefined ? '' : ` at ${level.name}`
  return `${origin} -> ${other} -> ${one}${at}, ${ending === 'stop' ? 'clean stops' : 'kill -9'}`
}

export async function changeHands(trial: Trial, cell: Cell): Promise<void> {
  const { origin, ending } = cell
  const { one, other } = brokersOf(cell)
  const isOurs = one === 'samsa'
  const level = cell.level ?? NEWEST_OF[cell.version]
  const what = titleOf(cell)
  const standalone = origin.endsWith('standalone')
  const place = await newPlace(trial, { standalone, release: level.name, config: CONFIG })
  // Samsa's own first start formats; the voters of a quorum that can change are named before.
  if (!isOurs || standalone || cell.level !== undefined) await format(place, one)
  const hands = new Hands(trial, place, ending, what)
  const first = await hands.take(one)
  await hands.judgeLevel(level.number)
  const past = await begin(first)
  if (!isOurs) await foreignState(first, level.number >= FIRST_WITH_SCRAM)
  await hands.pass(first, other)
  await hands.goOn(past, 1)
  await hands.pass(hands.holder, one)
  await hands.goOn(past, 2)
  await hands.judgeLevel(level.number)
  await hands.holder.end('stop')
  hands.judgeLogs()
}

interface Offset {
  readonly offset: number
}

/** One directory on its way. */
class Hands {
  holder!: Running
  readonly #trial: Trial
  readonly #place: Place
  readonly #ending: Ending
  readonly #what: string
  readonly #held: Running[] = []

  constructor(trial: Trial, place: Place, ending: Ending, what: string) {
    this.#trial = trial
    this.#place = place
    this.#ending = ending
    this.#what = what
  }

  async take(name: BrokerName): Promise<Running> {
    this.holder = await start(this.#trial, this.#place, name)
    this.#held.push(this.holder)
    return this.holder
  }

  /** From one to the next, which has to show the same. */
  async pass(from: Running, to: BrokerName): Promise<void> {
    const before = await viewOf(from)
    if (this.#ending === 'kill') await this.#startsAreWritten(before)
    await from.end(this.#ending)
    await this.take(to)
    const after = await viewOf(this.holder)
    this.#compare(`${from.name} hands over to ${to}`, before, after)
  }

  async goOn(past: Past, round: number): Promise<void> {
    try {
      await goOn(this.holder, past, round)
      this.#trial.expect(`${this.#what}: ${this.holder.name} goes on`, true)
    } catch (error) {
      this.#trial.expect(`${this.#what}: ${this.holder.name} goes on`, false, String(error))
    }
  }

  /** What whoever runs says the metadata is at. */
  async judgeLevel(expected: number): Promise<void> {
    const name = 'metadata.version'
    const found = (await finalizedLevels(this.holder)).get(name)
    this.#trial.equal(
      `${this.#what}: ${this.holder.name} is at ${name} ${expected}`,
      found,
      expected,
    )
  }

  /** What the processes said while they had the directory, and what it looks like. */
  judgeLogs(): void {
    const bad = this.#held.flatMap((running) => complaints(running, this.#ending))
    this.#trial.expect(`${this.#what}: nobody has to repair anything`, bad.length === 0, bad)
    const strays = readdirSync(this.#place.dataDir).filter((name) => name.endsWith('-stray'))
    this.#trial.equal(`${this.#what}: no directory is astray`, strays, [])
  }

  /** A crash before it would bring deleted records back, with either program. */
  async #startsAreWritten(view: View): Promise<void> {
    const file = path.join(this.#place.dataDir, 'log-start-offset-checkpoint')
    for (const name of ['rolled', 'trimmed']) {
      const { earliest } = JSON.parse(view.get(`offsets of ${name}-0`)!) as { earliest: Offset }
      const line = `${name} 0 ${earliest.offset}\n`
      await until(`"${line}" in ${file}`, 20_000, () => {
        return existsSync(file) && readFileSync(file, 'latin1').includes(line)
      })
    }
  }

  #compare(step: string, before: View, after: View): void {
    const trial = this.#trial
    const different = differences(before, after)
    const records = [...before.keys()].filter((name) => name.startsWith('records of')).length
    const judge = (part: string, isOf: (line: string) => boolean) => {
      const lines = different.filter(isOf)
      trial.expect(`${this.#what}: ${step}, ${part}`, lines.length === 0, lines.slice(0, 12))
    }
    const isRecords = (line: string) => line.startsWith('records of')
    const isCommit = (line: string) => line.startsWith('offset of')
    judge(`${records} batches the same`, isRecords)
    judge('committed offsets the same', isCommit)
    judge('all else the same', (line) => !isRecords(line) && !isCommit(line))
  }
}

/** What Apache Kafka says in its normal life, and not of the directory it was given. */
const HARMLESS = [
  /Performing controller activation/,
  // On a slow machine.
  /Exceptionally slow controller event/,
  // It registers itself before it knows that it leads, is refused, and registers again.
  /Unexpected error handling request RequestHeader\(apiKey=CONTROLLER_REGISTRATION/,
  // Of each who asks for a coordinator while the first of them has its topic made.
  /Auto topic creation failed for __\w+ with error 'TOPIC_ALREADY_EXISTS'/,
  // On a slow machine its own broker is late with a heartbeat and is fenced; it loads them again.
  /Failed to load metadata from __consumer_offsets-\d+ .* the partition is not online or is no longer/,
  // At its stop a member of a share group loses its connection, and its coordinator is gone by then.
  /Exception while getting share coordinator/,
  /PersisterStateManager\]: Unable to find node to use for coordinator lookup/,
  /Failed to write the share group state for share partition/,
  // The record that the workload put there, past its coordinator.
  /HighWatermarkUpdate failed due to New committed offset 1 of __consumer_offsets-0/,
  /Unknown (record type|message key with version) 99 while loading/i,
  /Attempting to close NetworkClient that has already been closed/,
  // It is preallocated: behind a kill the zeros that nothing was written over yet are cut off.
  /Found invalid messages in log segment \S+\/rolled-0\/\d+\.log at byte offset/,
  /trailing zeros truncated: \S+\/rolled-0\/\d+\.log at byte/,
  // Of every partition that is added to a topic that it knows.
  /Expected partition grown-\d with topic id \S+ to exist, but it was missing\. Creating/,
]

/** Lines of a log that say something had to be put right; after a clean stop a look is too much. */
function complaints({ name, log }: Running, ending: Ending): string[] {
  const repairs =
    ending === 'stop'
      ? / (WARN|ERROR|FATAL) |Recovering \d+ logs|Recovering unflushed segment/
      : / (WARN|ERROR|FATAL) /
  return (
    log()
      .split('\n')
      .filter((line) => repairs.test(line) && !HARMLESS.some((known) => known.test(line)))
      // Of the metadata log it always looks at the last segment.
      .filter((line) => !/partition=__cluster_metadata-0.*Recovering unflushed/.test(line))
      .map((line) => `${name}: ${line}`)
  )
}
