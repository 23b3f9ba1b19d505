// Makes a fixture in a test's own process part of the `samsa run` that started the process. The
// fixture installs the hazards of the current round, and writes what it observes to a file in the
// round's folder. The writes are synchronous, so that they also work while the process exits.
import { mkdtempSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { json } from 'node:stream/consumers'
import { asError } from '../../../base/built-in-types.ts'
import { type Alarm, systemClock } from '../../../base/clock.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { DirectHttpClient } from '../../net/direct-http.ts'
import type { RunBroker } from '../brokers/run-broker.ts'
import type { Finding, Warning } from '../../telemetry/finding.ts'
import type { HazardReport, HazardRule } from '../hazards/hazard.ts'
import { SendPlan, type SendSetup } from '../hazards/sends/send-plan.ts'
import type { SendRecording } from '../hazards/sends/send-recording.ts'
import { StandingHazards } from '../hazards/run/standing-hazards.ts'
import { TestStarts } from '../hazards/test-starts.ts'
import { type OutputFilter, OutputLog, type TopicOutput } from '../hazards/output/output-log.ts'
import type { TopicUse } from '../hazards/run/client-summary.ts'
import {
  type TrafficFilter,
  type TrafficKind,
  TrafficSummary,
} from '../hazards/run/traffic-summary.ts'

/** The environment variable that holds an EnclosingRound as JSON. */
export const ROUND_VARIABLE = 'SAMSA_RUN_ROUND'
/** Each fixture writes this file in its own subfolder of the round's folder. */
export const OBSERVATIONS_FILE = 'observations.json'
/**
 * The version of EnclosingRound and Observations. The command and the fixture may come from
 * different installations of Samsa, and a fixture ignores a round of another version.
 */
export const ROUND_FORMAT = 1

/** How often the observations are written. A killed process loses those since the last write. */
const WRITE_INTERVAL_MS = 250

/** Describes what the brokers do in one run of the user's command. */
export interface RoundSetup {
  readonly rules: readonly HazardRule[]
  /** Present if the brokers should summarize their traffic. */
  readonly traffic?: TrafficFilter
  /** Present if the brokers should count the records that clients write. */
  readonly output?: OutputFilter
  /** Present if the brokers should record outputs for 'failed-send'. */
  readonly sends?: SendSetup | undefined
  /** The folder for the brokers' traces, if they should record any. */
  readonly traceFolder?: string
  /** The folder in which probes log the tests, if any do. */
  readonly testLog?: string | undefined
}

export interface EnclosingRound extends RoundSetup {
  readonly format: number
  readonly folder: string
}

export interface Observations {
  /** One report for each rule, in the same order. */
  readonly hazards: readonly HazardReport[]
  readonly traffic: readonly TrafficKind[]
  readonly findings: readonly Finding[]
  /** Missing if the fixture comes from an older installation of Samsa. */
  readonly warnings?: readonly Warning[]
  readonly output?: readonly TopicOutput[]
  readonly topicUses?: readonly TopicUse[]
  readonly sends?: readonly SendRecording[]
  /** The number of records that the groups under 'redeliver' have received. */
  readonly received?: number
}

export function standingHazardsOf(setup: RoundSetup, fs = nodeFileSystem()): StandingHazards {
  const { rules, traffic, output, traceFolder, testLog, sends } = setup
  const hazards = new StandingHazards(
    rules,
    traffic && new TrafficSummary(traffic),
    output && new OutputLog(output),
    traceFolder,
  )
  if (testLog !== undefined) hazards.tests = new TestStarts(fs, testLog)
  hazards.sends = sends && new SendPlan(sends)
  return hazards
}

export function observationsOf(
  hazards: StandingHazards,
  findings: readonly Finding[],
): Observations {
  return {
    hazards: hazards.reports(),
    traffic: hazards.traffic?.seen ?? [],
    findings,
    warnings: hazards.warnings.all(),
    output: hazards.output?.report() ?? [],
    topicUses: hazards.clients.uses,
    sends: hazards.sends?.recordings ?? [],
    received: hazards.logs.reduce((sum, { received }) => sum + received, 0),
  }
}

/**
 * Returns the round of the enclosing `samsa run`, or undefined if there is none or it has a
 * different ROUND_FORMAT.
 */
export function enclosingRound(text = process.env[ROUND_VARIABLE]): EnclosingRound | undefined {
  if (text?.startsWith(`{"format":${ROUND_FORMAT},`) !== true) return undefined
  return JSON.parse(text) as EnclosingRound
}

/** Returns the broker of the enclosing `samsa run`, or undefined if there is none. */
export function enclosingBroker(): RunBroker | undefined {
  const url = process.env['SAMSA_CONTROL_URL']
  if (url === undefined || enclosingRound() === undefined) return undefined
  const control = new DirectHttpClient(url, {}, asError)
  const usedTopics = async (sinceMs: number): Promise<readonly string[]> => {
    const { body } = await control.send('GET', `/status?usedSince=${sinceMs}`)
    return ((await json(body)) as { readonly usedTopics?: string[] }).usedTopics ?? []
  }
  return {
    // A test may block sockets, or outlive the run. Neither must fail a call of its own fixture.
    usedTopics: (sinceMs) => usedTopics(sinceMs).catch(() => []),
    advice:
      'Use remoteKafka() from samsa/testing/remote to control the broker of `samsa run`, or pass ' +
      'kafka.bootstrapServers to the application.',
  }
}

/** Reports the observations of one fixture, from its start until `leave` is called. */
export class RoundMember {
  readonly hazards: StandingHazards
  readonly #folder: string
  readonly #findings: () => readonly Finding[]
  readonly #clock = systemClock()
  #ownFolder: string | undefined
  #lastWrittenText = ''
  #alarm: Alarm | undefined

  constructor(round: EnclosingRound, findings: () => readonly Finding[]) {
    this.hazards = standingHazardsOf(round)
    this.#folder = round.folder
    this.#findings = findings
    // Raise the limit, so that many open fixtures do not cause a warning about leaked listeners.
    changeListenerLimit(1)
    process.on('exit', this.#exit)
    this.#scheduleWrite()
  }

  leave(): void {
    this.#alarm?.cancel()
    process.off('exit', this.#exit)
    changeListenerLimit(-1)
    this.#write()
  }

  #scheduleWrite(): void {
    this.#alarm = this.#clock.at(this.#clock.monotonic() + WRITE_INTERVAL_MS, () => {
      this.#write()
      this.#scheduleWrite()
    })
  }

  readonly #exit = (): void => {
    this.#write()
    this.hazards.onExit?.()
  }

  readonly #write = (): void => {
    const text = JSON.stringify(observationsOf(this.hazards, this.#findings()))
    if (text === this.#lastWrittenText) return
    try {
      this.#ownFolder ??= mkdtempSync(path.join(this.#folder, 'fixture-'))
      const file = path.join(this.#ownFolder, OBSERVATIONS_FILE)
      writeFileSync(`${file}.tmp`, text)
      renameSync(`${file}.tmp`, file)
      this.#lastWrittenText = text
    } catch (error) {
      // The round may be over and its folder removed. That must not fail a test.
      if (codeOf(error) === '') throw error
    }
  }
}

function changeListenerLimit(by: number): void {
  const limit = process.getMaxListeners()
  // 0 means that there is no limit.
  if (limit > 0) process.setMaxListeners(Math.max(1, limit + by))
}

/** Returns the variables with which `samsa run`, or a user, configures every fixture. */
export function fixtureVariables(): Record<string, string | undefined> {
  return { SAMSA_SHORTCUTS: process.env['SAMSA_SHORTCUTS'] || undefined }
}
