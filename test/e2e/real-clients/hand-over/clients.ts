// Runs the clients that keep working during a hand-over (Clients.java), and checks their records
// and the replicas' logs.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { runProgram } from '../../../support/program.ts'
import { Child } from '../child.ts'
import { fetched } from '../fetched.ts'
import { mavenLibs } from '../maven.ts'
import { JVM } from '../toolbox.ts'
import type { Trial } from '../trial.ts'
import { until } from '../../../support/until.ts'
import { PARTITIONS, PATIENCE_MS, type Scene, TOPICS } from './scene.ts'

const PER_SECOND = '40'
const SOURCE = path.resolve('test/e2e/real-clients/hand-over/Clients.java')

export class Clients {
  readonly #trial: Trial
  readonly #child: Child

  private constructor(trial: Trial, child: Child) {
    this.#trial = trial
    this.#child = child
  }

  /** Resolves when every client has processed at least one record. */
  static async start(trial: Trial, scene: Scene): Promise<Clients> {
    const libs = path.join(
      mavenLibs('hand-over-streams', path.resolve('test/e2e/streams-operators/pom.xml')),
      '*',
    )
    const classes = fetched('hand-over-clients', [SOURCE], (fresh) => {
      runProgram('javac', ['-proc:none', '-cp', libs, '-d', fresh, SOURCE])
    })
    // Share and streams groups came with 4.2.
    const newer = scene.release.startsWith('4.0') ? ['streams-classic'] : ['share', 'streams']
    const kinds = ['classic', 'consumer', 'copier', ...newer].join(',')
    const child = new Child(trial, 'Clients.java', 'java', [
      ...JVM,
      `-Djava.io.tmpdir=${trial.directory()}`,
      `-Dlogin=${scene.clientFile ?? ''}`,
      '-cp',
      `${classes}${path.delimiter}${libs}`,
      'Clients',
      await scene.brokers(),
      `${PARTITIONS}`,
      PER_SECOND,
      kinds,
    ])
    await child.first('working', PATIENCE_MS)
    return new Clients(trial, child)
  }

  /** Prints each client's longest pause since the last call. */
  async mark(during: string): Promise<void> {
    const before = this.#child.of('pauses').length
    this.#child.say('mark')
    await until('the pauses', PATIENCE_MS, () => this.#child.of('pauses').length > before)
    const pauses = Object.entries(this.#child.of('pauses').at(-1)!['ms'] as Record<string, number>)
    const shown = pauses.map(([client, ms]) => `${client} ${(ms / 1000).toFixed(1)}`)
    this.#trial.figure(`longest pause in s, ${during}`, shown.join(', '))
  }

  /** Stops the clients and checks their records. `brokers` lists the current broker addresses. */
  async finish(brokers: string): Promise<void> {
    this.#child.say(`finish ${brokers}`)
    const { records, again, wrong } = await this.#child.first('done', PATIENCE_MS)
    const trial = this.#trial
    const found = { wrong, said: this.#child.complaints().slice(-500) }
    const what = `${String(records)} records: every client has each; in all topics once and in order`
    trial.expect(what, (wrong as string[]).length === 0, found)
    trial.figure('records that a client got again', JSON.stringify(again))
  }
}

/**
 * Checks that all replicas hold the same bytes. The nodes must be stopped, and each must host every
 * partition. Segment boundaries may differ.
 */
export function judgeReplicas(trial: Trial, directories: readonly string[]): void {
  const partitions = TOPICS.flatMap((topic) =>
    Array.from({ length: PARTITIONS }, (_, i) => `${topic}-${i}`),
  )
  const differing = partitions.filter((partition) => {
    const [one, ...others] = directories.map((directory) => {
      const place = path.join(directory, partition)
      const segments = readdirSync(place).filter((name) => name.endsWith('.log'))
      return Buffer.concat(segments.toSorted().map((name) => readFileSync(path.join(place, name))))
    })
    return one!.length === 0 || others.some((other) => !other.equals(one!))
  })
  trial.equal(`the replicas of ${partitions.length} partitions hold the same bytes`, differing, [])
}
