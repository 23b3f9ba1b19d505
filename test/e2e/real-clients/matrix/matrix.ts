// Runs every scenario with every client against Samsa. A client also runs against Apache Kafka if
// its recorded results are out of date. A scenario that fails against both is attributed to the
// client, and the compatibility page lists it that way.
import { readFileSync, writeFileSync } from 'node:fs'
import { startApache } from '../../apache-kafka/apache.ts'
import { RawClient } from '../../kafka-responses/raw-client.ts'
import { until } from '../../../support/until.ts'
import { list } from '../single-requests.ts'
import { retried } from '../fetched.ts'
import type { Check, Trial } from '../trial.ts'
import type { ClientProgram } from './client-program.ts'
import { clients } from './clients/index.ts'
import type { Application } from './applications/application.ts'
import { applications } from './applications/index.ts'
import {
  APACHE_FILE,
  fingerprint,
  lasting,
  readApacheRecord,
  whyOf,
  type ApacheRecord,
  type ClientRecord,
} from './outcome.ts'
import { compatibilityPage, PAGE, type Column } from './page.ts'
import {
  applicationsAtApache,
  isStale,
  KEPT,
  playApplications,
  type ApplicationRow,
} from './play-applications.ts'
import { playInLanes, type Played } from './play.ts'
import { scenarios } from './scenarios/index.ts'

export const matrix: Check = {
  name: 'matrix',
  about: 'every client library with every scenario, and each scenario against Apache Kafka too',
  isMostlyAsleep: true,
  async run(trial) {
    const wanted = chosenClients(trial)
    const stories = chosenApplications(trial)
    // Fetching and compiling block everything else in this process, so they are done first.
    const needed = new Set([...wanted, ...wanted.map(({ name }) => partners().get(name)!)])
    for (const one of [...needed, ...stories]) retried(() => one.prepare())
    const isPart = chosenScenarios(trial).length < scenarios.length
    const known = readApacheRecord()
    const stale = wanted.filter((one) => known.clients[one.name]?.fingerprint !== madeFrom(one))
    const old = stories.filter((one) => isStale(one, known.applications[one.name]))
    const record: ApacheRecord = {
      clients: { ...known.clients, ...(await atApache(trial, isPart ? [] : stale)) },
      applications: { ...known.applications, ...(await applicationsAtApache(trial, old)) },
    }
    const broker = await trial.broker({ config: KEPT })
    const played = await playInLanes(broker.bootstrap, wanted, partners(), {
      scenarios: chosenScenarios(trial),
      each: (one) => judge(trial, one, record.clients[one.client.name]),
    })
    const columns = played.map((one) => column(one, record.clients[one.client.name]))
    const rows = await playApplications(trial, stories, record.applications)
    if (isPart) return
    keepFiles(trial, record, { columns, rows }, [...stale, ...old])
  },
}

function chosenClients(trial: Trial): readonly ClientProgram[] {
  return chosen(clients, trial.settings.get('client'), trial)
}

function chosenApplications(trial: Trial): readonly Application[] {
  if (trial.settings.has('scenario')) return []
  return chosen(applications, trial.settings.get('client'), trial)
}

/** Filters by `--client`, which accepts the names of both clients and applications. */
function chosen<T extends { readonly name: string }>(
  all: readonly T[],
  requested: string | undefined,
  trial: Trial,
): readonly T[] {
  if (requested === undefined) return all
  const names = requested.split(',')
  const known = [...clients, ...applications].map(({ name }) => name)
  for (const name of names.filter((one) => !known.includes(one))) {
    trial.expect(`a client is called ${name}; there are ${known.join(', ')}`, false)
  }
  return all.filter(({ name }) => names.includes(name))
}

function chosenScenarios(trial: Trial): typeof scenarios {
  const part = trial.settings.get('scenario') ?? ''
  return scenarios.filter(({ name }) => name.includes(part))
}

/**
 * Maps each client to its partner in a consumer group: the next client in the list that can be a
 * partner, wrapping around at the end.
 */
function partners(): ReadonlyMap<string, ClientProgram> {
  const around = [...clients, ...clients]
  return new Map(
    clients.map((one, i) => [one.name, around.find(({ isAlone }, j) => j > i && !isAlone)!]),
  )
}

export function madeFrom(client: ClientProgram): string {
  return fingerprint(client, partners().get(client.name)!)
}

/** Creates and loads the offsets topic, which can take longer than a client's first group retries. */
async function loadCoordinators(client: RawClient): Promise<void> {
  // These IDs cover all 50 partitions.
  const groups = Array.from({ length: 50 }, (_, i) => ({ groupId: String.fromCodePoint(65 + i) }))
  await client.call('FindCoordinator', 3, { key: 'A', keyType: 0 })
  await until('the group coordinators', 60_000, async () => {
    const outcome = await client.call('OffsetFetch', 8, { groups })
    return (
      outcome.kind === 'reply' &&
      list(outcome.body, 'groups').every((one) => one['errorCode'] === 0)
    )
  })
  client.close()
}

async function atApache(
  trial: Trial,
  stale: readonly ClientProgram[],
): Promise<Record<string, ClientRecord>> {
  if (stale.length === 0) return {}
  const names = stale.map(({ name }) => name).join(', ')
  trial.figure('changed since they ran against Apache Kafka', names)
  const apache = await startApache({ config: KEPT })
  const record: Record<string, ClientRecord> = {}
  try {
    const each = ({ client, greeting, outcomes, seconds }: Played) => {
      record[client.name] = {
        fingerprint: madeFrom(client),
        library: greeting.library,
        version: greeting.version,
        outcomes: Object.fromEntries([...outcomes].map(([name, one]) => [name, lasting(one)])),
      }
      const failed = [...outcomes].filter(([, { kind }]) => kind === 'failed')
      const said = failed.map(([name, one]) => `${name}: ${whyOf(one)}`).join('\n           ')
      trial.figure(`Apache Kafka, ${client.name}, ${seconds.toFixed(1)} s, failed`, said || 'none')
    }
    await loadCoordinators(await RawClient.open(apache.bootstrap))
    await playInLanes(apache.bootstrap, stale, partners(), { scenarios, each })
  } finally {
    await apache.stop()
  }
  return record
}

function judge(trial: Trial, played: Played, apache: ClientRecord | undefined): void {
  const { client, outcomes, exitCode, seconds } = played
  const failed = [...outcomes].filter(
    ([name, { kind }]) => kind === 'failed' && apache?.outcomes[name]?.kind !== 'failed',
  )
  const ok = [...outcomes].filter(([, { kind }]) => kind === 'ok').length
  for (const [name, one] of failed) trial.expect(`${client.name}: ${name}`, false, whyOf(one))
  // If a scenario passes with Apache Kafka, `lacks` with Samsa would hide a failure.
  for (const [name, one] of outcomes) {
    if (one.kind !== 'lacks' || apache?.outcomes[name]?.kind !== 'ok') continue
    trial.expect(`${client.name}: ${name} is lacking only here`, false, one.why)
  }
  trial.equal(`${client.name}: its program ends by itself`, exitCode, 0)
  const summary = `${ok} of ${outcomes.size} scenarios, ${seconds.toFixed(1)} s`
  trial.expect(`${client.name} ${played.greeting.version}: ${summary}`, failed.length === 0)
}

function column(played: Played, apache: ClientRecord | undefined): Column {
  const { client, greeting, outcomes } = played
  const own = new Map<string, string>()
  for (const [name, { kind }] of outcomes) {
    // Use the recorded message, because this run's message can contain generated topic names.
    const there = apache?.outcomes[name]
    if (kind === 'failed' && there?.kind === 'failed') own.set(name, there.why)
  }
  return { client, greeting, outcomes, own }
}

/**
 * Checks that apache.json and the compatibility page match this run, or updates them if `--write`
 * is given.
 */
function keepFiles(
  trial: Trial,
  record: ApacheRecord,
  { columns, rows }: { columns: readonly Column[]; rows: readonly ApplicationRow[] },
  stale: readonly { readonly name: string }[],
): void {
  const hint = 'run `npm run interop -- matrix --write` and look at the difference'
  if (trial.isWriting) {
    const kept = {
      clients: inOrder(clients, record.clients),
      applications: inOrder(applications, record.applications),
    }
    writeFileSync(APACHE_FILE, `${JSON.stringify(kept, null, 2)}\n`)
  } else {
    const names = stale.map(({ name }) => name)
    trial.equal(`${APACHE_FILE} is as new as every client (${hint})`, names, [])
  }
  if (columns.length < clients.length || rows.length < applications.length) return
  const page = compatibilityPage(scenarios, columns, rows)
  if (trial.isWriting) writeFileSync(PAGE, page)
  else trial.expect(`${PAGE} says what came out (${hint})`, readFileSync(PAGE, 'utf8') === page)
}

/** Returns the records in the order of `named`, and drops records whose name is not listed. */
function inOrder<T>(
  named: readonly { readonly name: string }[],
  records: Readonly<Record<string, T>>,
): Record<string, T> {
  const kept = named.flatMap(({ name }) => {
    const record = records[name]
    return record === undefined ? [] : [[name, record] as const]
  })
  return Object.fromEntries(kept)
}
