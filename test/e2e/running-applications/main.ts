// Keeps the applications of three client libraries running while a project is edited, restarted and
// reset. After each step:
//
// - every client works again, or has failed with an error and been replaced;
// - a new producer gets a higher ID than any before the step;
// - an idempotent producer that waits for its broker has had no error, as a reused ID would cause;
// - each record that was acknowledged since the data was last deleted is stored exactly once;
// - each record decodes to what was sent, for the running consumers and for a new one.
//
//   npx tsx test/e2e/running-applications/main.ts [--seed N] [--steps N] [--samsa PROGRAM] [disk|memory...]
import { isDeepStrictEqual, parseArgs } from 'node:util'
import { randomBelow, randomOf } from '../../../base/random.ts'
import { idsOf } from '../../cli/project/ids.ts'
import { poll, until } from '../../support/until.ts'
import type { ChildEvent } from '../real-clients/child.ts'
import { type Application, PRODUCERS, startApplications } from './applications.ts'
import { Project, TOPIC } from './project.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    steps: { type: 'string', default: '10' },
    samsa: { type: 'string', default: 'bin/samsa' },
  },
})
/** Longer than the clients' default timeouts for a session and for a delivery. */
const PATIENCE_MS = 180_000
const RECORDS_PER_STEP = 10
/** A history starts with the first three steps, and continues with random ones. */
const STEPS = [
  ['edit', 'reset --yes'],
  ['edit', 'start --detach'],
  ['edit', 'restart'],
  ['reset --yes'],
  ['restart'],
  ['stop', 'edit', 'reset --yes', 'start --detach'],
]
/** kafkajs is missing, because its retries can end before the broker is back. */
const NEVER_FAILING = ['java idempotent', 'python idempotent']
const FIXED_STEPS = 3
const say = (line: string): void => void process.stdout.write(`${line}\n`)

let failures = 0
const modes = positionals.length > 0 ? positionals : ['disk', 'memory']
for (const mode of modes) {
  const problems = await play(mode).catch((error: unknown) => [String(error)])
  for (const problem of problems) say(`FAILED: ${mode}, seed ${values.seed}: ${problem}`)
  if (problems.length > 0) failures++
}
say(`${modes.length - failures} passed, ${failures} failed`)
process.exitCode = failures === 0 ? 0 : 1

/** Returns the problems of the first step that has any. */
async function play(mode: string): Promise<string[]> {
  if (mode !== 'disk' && mode !== 'memory') return ['Expected the mode disk or memory.']
  const project = new Project(values.samsa, mode === 'memory')
  const random = randomOf(Number(values.seed), mode)
  const cleanups: (() => unknown)[] = []
  try {
    await project.run('start --detach')
    const { bootstrapServers, schemaRegistryUrl } = JSON.parse(await project.run('status --json'))
    const judge = { after: (cleanup: () => unknown) => void cleanups.push(cleanup) }
    const applications = startApplications(judge, [bootstrapServers, schemaRegistryUrl, TOPIC])
    const { producerId } = idsOf({ bootstrapServers })
    let emptyAt = 0
    await waitForProgress(applications, 0)
    for (let i = 0; i < Number(values.steps); i++) {
      const step = STEPS[i < FIXED_STEPS ? i : randomBelow(random, STEPS.length)]!
      const lastId = await producerId()
      const startedAt = Date.now()
      for (const command of step) {
        if (command === 'edit') project.edit()
        else await project.run(command)
      }
      const doneAt = Date.now()
      const nextId = await producerId()
      if (step.includes('reset --yes') || (mode === 'memory' && step.includes('restart')))
        emptyAt = doneAt
      const stalled = await waitForProgress(applications, doneAt).then(
        () => [],
        (error) => [String(error)],
      )
      const acknowledged = keysSince(applications, emptyAt)
      const problems = [...stalled, ...(await problemsOf(project, applications, acknowledged))]
      if (nextId <= lastId) problems.push(`the producer ID ${nextId} follows ${lastId}`)
      const replaced = rolesThatFailed(applications, startedAt).join(', ') || 'none'
      say(`${mode}: ${step.join(', ')}: ${acknowledged.size} records; errors in: ${replaced}`)
      if (problems.length > 0) return problems
    }
    return []
  } finally {
    for (const cleanup of cleanups) await cleanup()
    await project.remove()
  }
}

function eventsOf({ child }: Application, event: string, since: number): ChildEvent[] {
  return child.of(event).filter(({ at }) => Number(at) > since)
}

function keysSince(applications: readonly Application[], since: number): Set<unknown> {
  const events = applications.flatMap((each) => eventsOf(each, 'acknowledged', since))
  return new Set(events.map(({ key }) => key))
}

function rolesThatFailed(applications: readonly Application[], since: number): string[] {
  const names = applications.flatMap((each) =>
    eventsOf(each, 'failed', since).map(({ role }) => `${each.child.name} ${String(role)}`),
  )
  return [...new Set(names)].toSorted()
}

/** Waits until each producer has written new records, and each consumer has read such records. */
function waitForProgress(applications: readonly Application[], since: number): Promise<void> {
  const stalled = (): string[] => {
    const fresh = keysSince(applications, since)
    return applications.flatMap((each) =>
      each.roles.flatMap((role) => {
        const ofRole = (event: string) =>
          eventsOf(each, event, since).filter((one) => one.role === role)
        const done = ofRole(PRODUCERS.includes(role) ? 'acknowledged' : 'read')
        if (done.filter(({ key }) => fresh.has(key)).length >= RECORDS_PER_STEP) return []
        const why = ofRole('failed').at(-1)?.error ?? `no error ${each.child.complaints()}`
        return [`${each.child.name} ${role} (${String(why)})`]
      }),
    )
  }
  return until(
    () => stalled().join(', '),
    PATIENCE_MS,
    () => stalled().length === 0,
    250,
  )
}

async function problemsOf(
  project: Project,
  applications: readonly Application[],
  acknowledged: ReadonlySet<unknown>,
): Promise<string[]> {
  const missingIn = (records: readonly { key: unknown }[]) => [
    ...acknowledged.difference(new Set(records.map(({ key }) => key))),
  ]
  // An open transaction hides the records that follow it.
  const stored = await poll(
    90_000,
    () => project.stored(),
    (all) => missingIn(all).length === 0,
    1000,
  )
  const copies = Map.groupBy(stored, ({ key }) => key)
  const read = [...stored, ...applications.flatMap((each) => eventsOf(each, 'read', 0))]
  const isRight = ({ key, value }: Readonly<Record<string, unknown>>): boolean =>
    isDeepStrictEqual(value, { [String(key).split('-')[0]!]: key })
  const found = {
    'producers failed': rolesThatFailed(applications, 0).filter((name) =>
      NEVER_FAILING.includes(name),
    ),
    'acknowledged but not stored': missingIn(stored),
    'stored twice': [...copies].filter(([, all]) => all.length > 1).map(([key]) => key),
    'decoded wrongly': read
      .filter((one) => !isRight(one))
      .map(({ key, value }) => ({ key, value })),
  }
  return Object.entries(found)
    .filter(([, all]) => all.length > 0)
    .map(([what, all]) => `${all.length} ${what}, such as ${JSON.stringify(all[0])}`)
}
