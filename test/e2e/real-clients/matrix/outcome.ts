// The outcome of running one scenario with one client against one broker. `apache.json` stores the
// outcomes for Apache Kafka, each with a fingerprint of the files that produced it.
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { ClientProgram } from './client-program.ts'

export type Outcome =
  | { readonly kind: 'ok' }
  /** The library lacks a feature that the scenario needs. */
  | { readonly kind: 'lacks'; readonly why: string }
  | { readonly kind: 'failed'; readonly why: string; readonly stderr?: string }

export interface ClientRecord {
  /** A hash of all files that affect the outcomes: the programs, their pins and the scenarios. */
  readonly fingerprint: string
  readonly library: string
  readonly version: string
  readonly outcomes: Readonly<Record<string, Outcome>>
}

export interface ApplicationRecord {
  readonly fingerprint: string
  readonly outcome: Outcome
}

export interface ApacheRecord {
  readonly clients: Readonly<Record<string, ClientRecord>>
  readonly applications: Readonly<Record<string, ApplicationRecord>>
}

const HERE = path.join('test/e2e/real-clients/matrix')
export const APACHE_FILE = path.join(HERE, 'apache.json')

export function readApacheRecord(): ApacheRecord {
  if (!existsSync(APACHE_FILE)) return { clients: {}, applications: {} }
  return JSON.parse(readFileSync(APACHE_FILE, 'utf8')) as ApacheRecord
}

/**
 * Hashes the files that affect how the client, or its partner in a consumer group, behaves in a
 * scenario.
 */
export function fingerprint(client: ClientProgram, partner: ClientProgram): string {
  const shared = ['scenarios', ...SHARED].map((name) => path.join(HERE, name))
  return fingerprintOf([...new Set([...client.files, ...partner.files, ...shared])])
}

/** Hashes the paths and contents of the given files. Folders are read recursively. */
export function fingerprintOf(places: readonly string[]): string {
  const hash = createHash('sha256')
  for (const file of places.flatMap(filesOf).sort()) {
    hash.update(`${file}\0`).update(readFileSync(file)).update('\0')
  }
  return hash.digest('hex').slice(0, 16)
}

const SHARED = ['driver.ts', 'raw-log.ts', 'scenario.ts', 'wire-record.ts', 'seeded-bytes.ts']

function filesOf(place: string): string[] {
  const found = readdirSync(path.dirname(place), { withFileTypes: true }).find(
    ({ name }) => name === path.basename(place),
  )
  if (found === undefined) throw new Error(`${place} is not there`)
  if (!found.isDirectory()) return [place]
  return readdirSync(place).flatMap((name) => filesOf(path.join(place, name)))
}

export function whyOf(outcome: Outcome): string {
  if (outcome.kind === 'ok') return 'ok'
  if (outcome.kind === 'lacks' || (outcome.stderr ?? '') === '') return outcome.why
  return `${outcome.why} [stderr: ${outcome.stderr}]`
}

/** Returns the outcome without its stderr output, which differs from run to run. */
export function lasting(outcome: Outcome): Outcome {
  return outcome.kind === 'failed' ? { kind: 'failed', why: outcome.why } : outcome
}
