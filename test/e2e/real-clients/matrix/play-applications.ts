// Tests third-party applications. Each test runs against Samsa, and also against Apache Kafka if
// the test's files have changed.
import { rmSync } from 'node:fs'
import { startApache } from '../../apache-kafka/apache.ts'
import type { Cluster } from '../../apache-kafka/cluster.ts'
import type { Trial } from '../trial.ts'
import type { Application } from './applications/application.ts'
import { fingerprintOf, lasting, whyOf, type ApplicationRecord, type Outcome } from './outcome.ts'

/**
 * Delays retention. The test records have timestamps from years ago, so by default a broker would
 * start to delete them 30 seconds after it starts.
 */
export const KEPT = { 'log.initial.task.delay.ms': '3600000' }

export interface ApplicationRow {
  readonly application: Application
  readonly outcome: Outcome
  /** The error message, if the test also fails against Apache Kafka. */
  readonly own: string | undefined
}

export function isStale(application: Application, record: ApplicationRecord | undefined): boolean {
  return record?.fingerprint !== fingerprintOf(application.files)
}

/** Runs each application's test against a new broker. */
export async function playApplications(
  trial: Trial,
  chosen: readonly Application[],
  records: Readonly<Record<string, ApplicationRecord>>,
): Promise<ApplicationRow[]> {
  const rows: ApplicationRow[] = []
  for (const application of chosen) {
    const broker = await trial.broker({ config: KEPT })
    const { outcome, seconds } = await played(trial, application, broker)
    await broker.stop()
    const there = records[application.name]?.outcome
    const own = there?.kind === 'failed' ? there.why : undefined
    const isOk = outcome.kind === 'ok' || own !== undefined
    const what = `${application.name}: ${application.title}, ${seconds.toFixed(1)} s`
    trial.expect(what, isOk, whyOf(outcome))
    rows.push({ application, outcome, own })
  }
  return rows
}

export async function applicationsAtApache(
  trial: Trial,
  stale: readonly Application[],
): Promise<Record<string, ApplicationRecord>> {
  const records: Record<string, ApplicationRecord> = {}
  for (const application of stale) {
    const apache = await startApache({ config: KEPT })
    try {
      const { outcome, seconds } = await played(trial, application, apache)
      const fingerprint = fingerprintOf(application.files)
      records[application.name] = { fingerprint, outcome: lasting(outcome) }
      const figure = `Apache Kafka, ${application.name}, ${seconds.toFixed(1)} s`
      trial.figure(figure, whyOf(outcome))
    } finally {
      await apache.stop()
    }
  }
  return records
}

async function played(
  trial: Trial,
  application: Application,
  cluster: Cluster,
): Promise<{ outcome: Outcome; seconds: number }> {
  application.prepare()
  const scratch = trial.directory()
  const from = performance.now()
  let outcome: Outcome = { kind: 'ok' }
  try {
    await application.run(cluster.bootstrap, scratch)
  } catch (error) {
    outcome = { kind: 'failed', why: error instanceof Error ? error.message : String(error) }
  }
  rmSync(scratch, { recursive: true, force: true })
  return { outcome, seconds: (performance.now() - from) / 1000 }
}
