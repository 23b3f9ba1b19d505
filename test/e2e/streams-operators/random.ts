// Compares random topologies with Kafka Streams, record by record at every step. Samsa may differ
// from Java, or together with Java from the model, only for the reasons that are named here.
//
//   npx tsx test/e2e/streams-operators/random.ts [--seed FIRST] [--seeds COUNT]
import { parseArgs } from 'node:util'
import { isModelled, violationOf } from '../../addons/streams/chains/model.ts'
import {
  describePlan,
  GAP_MS,
  GRACE_MS,
  type Plan,
  planOf,
  type Step,
  tablesBefore,
} from '../../addons/streams/chains/plan.ts'
import { type Emitted, runInSamsa } from '../../addons/streams/chains/run.ts'
import { type JavaRun, runPlansInJava } from './java-runs.ts'

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1000' },
    seeds: { type: 'string', default: '4000' },
  },
})
const READS_OLD_VALUES = ['filterRows', 'regroup', 'joinRows', 'joinForeign', 'joinTable']
const print = (line: string) => process.stdout.write(`${line}\n`)
const show = (records: Emitted[]) =>
  records.map(({ key, value, timestamp }) => `${key}=${value} at ${timestamp}`).join(', ')
const emittedBy = (run: Emitted[], id: number, index: number) =>
  run.filter(({ step, input }) => step === id && input === index)

/** Returns true if a record updates a session that starts and ends at the record's timestamp. */
function updatesSessionInPlace(step: Step, index: number, run: Emitted[]): boolean {
  if (step.variant !== 'session' || step.operator === 'suppress') return false
  const windows = step.parents
    .flatMap((id) => emittedBy(run, id, index))
    .map(({ timestamp }) => `${timestamp}-${timestamp}`)
  const rows = new Set<string>()
  for (const { input, key, value } of run.filter((one) => one.step === step.id)) {
    if (input === index && rows.has(key) && windows.includes(key.split('@')[1])) return true
    if (value === null) rows.delete(key)
    else rows.add(key)
  }
  return false
}

/**
 * Returns true if a step first differs from the model when an expired session starts again. A session
 * expires from its store 1 ms before a record at its end is late, and the model has no expiry.
 */
function restartsExpiredSession(plan: Plan, step: Step, run: Emitted[]): boolean {
  const index = plan.input.findIndex(
    (_, i) => violationOf({ ...plan, input: plan.input.slice(0, i + 1) }, step, run) !== null,
  )
  return tablesBefore(plan, step).some((table) => {
    const earlier = run.filter((one) => one.step === table.id && one.input <= index)
    const expiredAt = Math.max(...earlier.map(({ timestamp }) => timestamp)) - GAP_MS - GRACE_MS
    return (
      updatesSessionInPlace(table, index, run) &&
      emittedBy(run, table.id, index).some(({ timestamp }) => timestamp === expiredAt)
    )
  })
}

/** Explains why a step differs for this input record. See docs/reference/streams-semantics.md. */
function reasonFor(plan: Plan, step: Step, index: number, run: Emitted[]): string | null {
  const [left, right = []] = step.parents.map((id) => emittedBy(run, id, index))
  if (right.length > 0 && left.length > 0) return 'one input record reaches both sides'
  const tables = READS_OLD_VALUES.includes(step.operator) ? tablesBefore(plan, step) : []
  if (tables.some(({ operator }) => operator === 'suppress'))
    return 'Java uses a value that suppress has not emitted'
  if (step.operator === 'joinTable') return null
  // See KStreamSessionWindowAggregate.process().
  if (tables.some((table) => updatesSessionInPlace(table, index, run)))
    return 'Java updates a session without its old value'
  // That value is the initializer's, or that of the sliding window from which a new one is copied.
  const hasStartValue = tables.some(
    ({ operator, variant }) =>
      ['count', 'aggregate', 'cogroup'].includes(operator) || variant === 'sliding',
  )
  return hasStartValue ? 'Java gives a new aggregate an old value' : null
}

/** Returns true if the newest window of an aggregation has only had null as its value. */
function hasNullWindowAhead(
  { id, operator, variant }: Step,
  index: number,
  run: Emitted[],
): boolean {
  if (!['reduce', 'aggregate'].includes(operator) || !['session', 'sliding'].includes(variant))
    return false
  const earlier = run.filter(({ step, input }) => step === id && input <= index)
  const endOf = (records: Emitted[]) =>
    Math.max(...records.map(({ key }) => Number(key.split('-')[1])))
  const isAhead = (records: Emitted[]) =>
    endOf(records) > endOf(records.filter(({ value }) => value !== null))
  return isAhead(earlier) || isAhead(earlier.filter(({ input }) => input < index))
}

/** Returns the outcome of each step. Throws if Samsa is wrong, or a difference has no reason. */
function compare({ seed, emitted: java, failure }: JavaRun): string[] {
  if (failure !== undefined) throw new Error(`Java failed: ${failure.message}`)
  const plan = planOf(seed)
  const samsa = runInSamsa(plan, null)
  if (show(runInSamsa(plan, undefined)) !== show(samsa))
    throw new Error('undefined does not act as null')
  const different = new Set<number>()
  return plan.steps.map((step) => {
    const violation = isModelled(step) ? violationOf(plan, step, samsa) : null
    const both = (index) => [samsa, java].map((run) => show(emittedBy(run, step.id, index)))
    const index = plan.input.findIndex((_, i) => new Set(both(i)).size > 1)
    if (violation !== null && index < 0 && restartsExpiredSession(plan, step, samsa))
      return 'an expired session starts again; both are wrong'
    if (violation !== null) throw new Error(`Samsa differs from the model: ${violation}`)
    const hasOtherInput = step.parents.some((id) => different.has(id))
    if (index >= 0) different.add(step.id)
    if (index < 0) return 'equal'
    if (hasOtherInput)
      return `follows a difference, ${isModelled(step) ? 'checked by the model' : 'not checked'}`
    const reason = isModelled(step) ? reasonFor(plan, step, index, samsa) : null
    if (reason !== null)
      return `${reason}; ${violationOf(plan, step, java) === null ? 'both are right' : 'Java is wrong'}`
    if (hasNullWindowAhead(step, index, samsa))
      return 'a null aggregate expires older windows in Java'
    const [ours, theirs] = both(index)
    throw new Error(`for input ${index}, step ${step.id} emits [${ours}], but in Java [${theirs}]`)
  })
}

const runs = runPlansInJava(Number(values.seed), Number(values.seeds))
const seedsByOutcome = new Map<string, number[]>()
let [identical, failed] = [0, 0]
for (const run of runs) {
  try {
    const outcomes = compare(run)
    if (outcomes.every((outcome) => outcome === 'equal')) identical++
    for (const outcome of outcomes) {
      if (!seedsByOutcome.has(outcome)) seedsByOutcome.set(outcome, [])
      seedsByOutcome.get(outcome).push(run.seed)
    }
  } catch (error) {
    failed++
    print(
      `FAILED: seed ${run.seed}: ${error.message}\n  ${describePlan(planOf(run.seed)).join('; ')}`,
    )
  }
}
for (const outcome of [...seedsByOutcome.keys()].sort()) {
  const seeds = seedsByOutcome.get(outcome)
  print(`${`${seeds.length}`.padStart(6)} steps: ${outcome} (such as seed ${seeds[0]})`)
}
print(
  `${runs.length} topologies: ${identical} identical, ${runs.length - identical - failed} explained, ${failed} failed`,
)
process.exitCode = failed === 0 && runs.length > 0 ? 0 : 1
