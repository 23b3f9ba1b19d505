// Hands a data directory over between Samsa and Apache Kafka. The first broker fills it and exits.
// The second must serve exactly the same data, then adds more and exits. The first then continues
// with all of it. The state is read over the Kafka protocol and compared line by line, and both
// brokers' logs are checked for signs of repairs.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { KAFKA_VERSION } from '../../../../base/kafka-version.ts'
import type { ApacheVersion } from '../../apache-kafka/libs.ts'
import type { Trial } from '../trial.ts'
import { until } from '../../../support/until.ts'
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
  /** Defaults to the default level of `version`. */
  readonly level?: Level
}

const ORIGINS: readonly Origin[] = [
  'samsa',
  'samsa standalone',
  'apache static',
  'apache standalone',
]
export const VERSIONS: readonly ApacheVersion[] = [KAFKA_VERSION, '4.3.1', '3.9.2']

/** Every combination of origin, version and ending. */
export const PRODUCT: readonly Cell[] = ORIGINS.flatMap((origin) =>
  VERSIONS.flatMap((version) =>
    (['stop', 'kill'] as const).map((ending) => ({ origin, version, ending })),
  ),
)

/**
 * Every older level with every version. The origin and the ending alternate, so that each level is
 * formatted by both implementations and is tested with both a clean stop and a kill.
 */
export const AT_OLDER_LEVELS: readonly Cell[] = OLDER_LEVELS.flatMap((level, row) =>
  VERSIONS.map((version, column) => ({
    origin: (row + column) % 2 === 0 ? 'samsa' : 'apache static',
    version,
    ending: (row + 2 * column) % 4 < 2 ? 'stop' : 'kill',
    level,
  })),
)

/** Each Apache Kafka 4 level with every version that supports it, formatted by both brokers. */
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

/** The oldest supported level, which differs most from the levels of the other default cases. */
const AT_OLDEST_LEVEL: Cell = {
  origin: 'samsa',
  version: KAFKA_VERSION,
  ending: 'stop',
  level: OLDER_LEVELS[0]!,
}

/**
 * The default cases, which cover each origin, version and ending at least once. The check of
 * docs/guides/data-directories.md adds a clean stop of Samsa.
 */
export const CHOSEN: readonly Cell[] = [
  { origin: 'samsa', version: KAFKA_VERSION, ending: 'kill' },
  { origin: 'apache static', version: KAFKA_VERSION, ending: 'stop' },
  { origin: 'samsa standalone', version: '4.3.1', ending: 'stop' },
  { origin: 'apache standalone', version: '3.9.2', ending: 'kill' },
  AT_OLDEST_LEVEL,
]

const CONFIG = {
  ...PATIENT_GROUPS,
  ...DEAD_LETTER_CONFIG,
  // Keep this small, so that both brokers also write and read metadata snapshots.
  'metadata.log.max.record.bytes.between.snapshots': '3000',
  // Log start offsets are checkpointed periodically, and the test waits for that before kill -9.
  'log.flush.start.offset.checkpoint.interval.ms': '1000',
}

/**
 * Returns the broker that formats the directory and runs first and last (`one`), and the broker
 * that runs in between (`other`).
 */
function brokersOf({ origin, version }: Cell): { one: BrokerName; other: BrokerName } {
  const isOurs = origin.startsWith('samsa')
  return isOurs ? { one: 'samsa', other: version } : { one: version, other: 'samsa' }
}

/** Returns the title that the report shows and that `--scenario=TEXT` is matched against. */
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
  // Samsa formats on its first start, but the voters of a dynamic quorum must be set beforehand.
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

/** Passes one data directory from broker to broker, and checks each hand-over. */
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

  /** Stops or kills `from`, starts `to`, and checks that clients see the same state. */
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

  /** Checks the metadata.version that the running broker reports. */
  async judgeLevel(expected: number): Promise<void> {
    const name = 'metadata.version'
    const found = (await finalizedLevels(this.holder)).get(name)
    this.#trial.equal(
      `${this.#what}: ${this.holder.name} is at ${name} ${expected}`,
      found,
      expected,
    )
  }

  /** Checks the brokers' logs for repairs, and the data directory for stray partitions. */
  judgeLogs(): void {
    const bad = this.#held.flatMap((running) => complaints(running, this.#ending))
    this.#trial.expect(`${this.#what}: nobody has to repair anything`, bad.length === 0, bad)
    const strays = readdirSync(this.#place.dataDir).filter((name) => name.endsWith('-stray'))
    this.#trial.equal(`${this.#what}: no directory is astray`, strays, [])
  }

  /**
   * Waits until the log start offsets are checkpointed. With either broker, a crash before the
   * checkpoint would bring deleted records back.
   */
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

/** Log messages that are expected and do not indicate a problem with the data directory. */
const HARMLESS = [
  /Performing controller activation/,
  // Apache Kafka logs this on a slow machine.
  /Exceptionally slow controller event/,
  // The controller registers before it knows that it is the leader, is rejected, and retries.
  /Unexpected error handling request RequestHeader\(apiKey=CONTROLLER_REGISTRATION/,
  // Logged for each coordinator lookup while the first lookup is still creating the internal topic.
  /Auto topic creation failed for __\w+ with error 'TOPIC_ALREADY_EXISTS'/,
  // On a slow machine the broker misses a heartbeat and is fenced. It then reloads the offsets.
  /Failed to load metadata from __consumer_offsets-\d+ .* the partition is not online or is no longer/,
  // During shutdown a share group member is disconnected after its coordinator has stopped.
  /Exception while getting share coordinator/,
  /PersisterStateManager\]: Unable to find node to use for coordinator lookup/,
  /Failed to write the share group state for share partition/,
  // Caused by the record that the workload writes to __consumer_offsets, bypassing the coordinator.
  /HighWatermarkUpdate failed due to New committed offset 1 of __consumer_offsets-0/,
  /Unknown (record type|message key with version) 99 while loading/i,
  /Attempting to close NetworkClient that has already been closed/,
  // The segments of `rolled` are preallocated, so recovery after a kill truncates trailing zeros.
  /Found invalid messages in log segment \S+\/rolled-0\/\d+\.log at byte offset/,
  /trailing zeros truncated: \S+\/rolled-0\/\d+\.log at byte/,
  // Apache Kafka logs this for every partition that is added to an existing topic.
  /Expected partition grown-\d with topic id \S+ to exist, but it was missing\. Creating/,
]

/**
 * Returns the log lines that indicate a problem or a repair. After a clean stop, running log
 * recovery at all counts as a problem.
 */
function complaints({ name, log }: Running, ending: Ending): string[] {
  const repairs =
    ending === 'stop'
      ? / (WARN|ERROR|FATAL) |Recovering \d+ logs|Recovering unflushed segment/
      : / (WARN|ERROR|FATAL) /
  return log()
    .split('\n')
    .filter((line) => repairs.test(line) && !HARMLESS.some((known) => known.test(line)))
    // Apache Kafka always recovers the last segment of the metadata log.
    .filter((line) => !/partition=__cluster_metadata-0.*Recovering unflushed/.test(line))
    .map((line) => `${name}: ${line}`)
}
