// Shared code for the samsa/streams checks. It starts instances of node/numbers.mjs, produces
// numbers for them, and verifies their results.
import path from 'node:path'
import { Codecs } from '../../../protocol/records/index.ts'
import { type Client, consume, Producer } from '../../../src/client/index.ts'
import { sleep, until } from '../../support/until.ts'
import { Child } from './child.ts'
import { HEAL_MS } from './samsa-cluster.ts'
import type { Trial } from './trial.ts'

export const PARTITIONS = 4
/** This must match numbers.mjs. */
const KEYS = 97
const NUMBERS_A_TICK = 10
const TICK_MS = 50
const GUARANTEES = { plain: 'at_least_once', exact: 'exactly_once_v2' }
export const NAMES = ['plain', 'exact'] as const
export type Name = (typeof NAMES)[number]

export function topicsOf(name: string): string[] {
  return [`${name}-in`, `${name}-out`, `${name}-counts`]
}

/** Starts an instance of numbers.mjs, and passes `options` to it. */
export function startInstance(trial: Trial, brokers: string, name: Name, options = {}): Child {
  const program = path.resolve('test/e2e/real-clients/node/numbers.mjs')
  const words = [program, brokers, name, GUARANTEES[name], JSON.stringify(options)]
  return new Child(trial, name, process.execPath, words)
}

/**
 * Returns the instance options that the command line selects. `--state=disk` gives each instance a
 * state directory and a standby replica. `--protocol=streams` selects the streams group protocol,
 * in which the broker decides the number of standbys. `--cache=BYTES` enables the record cache.
 */
export function stateOptions(trial: Trial): object {
  const groupProtocol = trial.settings.get('protocol') ?? 'classic'
  const bytes = trial.settings.get('cache')
  const common = {
    groupProtocol,
    ...(bytes !== undefined && { stateStoreCacheMaxBytes: Number(bytes) }),
  }
  if (trial.settings.get('state') !== 'disk') return common
  const standbyReplicas = groupProtocol === 'classic' ? 1 : 0
  return { ...common, stateDir: trial.directory(), standbyReplicas }
}

export function expectAlive(trial: Trial, instances: readonly Child[]): void {
  const ended = instances.filter((one) => one.hasEnded() || one.of('failed').length > 0)
  const reasons = ended.map((one) => [one.name, one.of('failed'), one.complaints()])
  trial.equal('instances that have stopped', reasons, [])
}

/**
 * Starts producing numbers. The returned function stops it, and resolves with the number of records
 * in each input topic.
 */
export function sendNumbers(client: Client, names: readonly string[]): () => Promise<number> {
  const producer = new Producer({ client })
  let [sent, acknowledged] = [0, 0]
  const ticks = setInterval(() => {
    for (const last = sent + NUMBERS_A_TICK; sent < last; sent++) {
      const record = { key: null, value: Buffer.from(`${sent}`), timestamp: Date.now() }
      for (const name of names) {
        producer.send(`${name}-in`, record, (error) => (acknowledged += error === null ? 1 : 0))
      }
    }
  }, TICK_MS).unref()
  return async () => {
    clearInterval(ticks)
    await until('all numbers to be written', HEAL_MS, () => acknowledged === sent * names.length)
    return sent
  }
}

/**
 * Checks that no result is missing. With transactions, also checks that no result is duplicated and
 * that every count is exact.
 */
export async function judge(trial: Trial, client: Client, name: Name, sent: number): Promise<void> {
  const numbers = Array.from({ length: sent }, (_, number) => number)
  const due = (key: number): number => numbers.filter((number) => number % KEYS === key).length
  const keys = Array.from({ length: KEYS }, (_, key) => key)
  let out: [string, string][] = []
  let counts = new Map<string, string>()
  const missing = (): number[] => {
    const found = new Set(out.map(([, value]) => Number(value)))
    return numbers.filter((number) => !found.has(number))
  }
  const tooLow = (): number[] => keys.filter((key) => Number(counts.get(`${key}`) ?? 0) < due(key))
  for (const end = performance.now() + HEAL_MS; performance.now() < end; await sleep(1000)) {
    out = await committed(client, `${name}-out`)
    counts = new Map(await committed(client, `${name}-counts`))
    if (missing().length + tooLow().length === 0) break
  }
  trial.equal(`${name}: results that are missing`, missing().length, 0)
  trial.equal(`${name}: counts that are too low`, tooLow().length, 0)
  const twice = out.length - (sent - missing().length)
  if (GUARANTEES[name] === 'at_least_once')
    return trial.figure(`${name}: results that are there twice`, twice)
  trial.equal(`${name}: results that are there twice`, twice, 0)
  const tooHigh = keys.filter((key) => Number(counts.get(`${key}`)) > due(key))
  trial.equal(`${name}: counts that are too high`, tooHigh, [])
}

async function committed(client: Client, topic: string): Promise<[string, string][]> {
  client.invalidateTopic(topic)
  const found: [string, string][] = []
  for await (const records of consume(client, topic, { codecs: new Codecs(), committed: true })) {
    for (const { key, value } of records) {
      found.push([Buffer.from(key!).toString(), Buffer.from(value!).toString()])
    }
  }
  return found
}
