// Decides about every dead letter of a run before any is sent, so that a refusal changes nothing.
import { formatCount, plural } from '../../../base/number-text.ts'
import { timestampRetentionMs } from '../../client/admin/retention.ts'
import type { Client } from '../../client/index.ts'
import { expiryProblem } from '../../client/readers/expiry.ts'
import { nameOf, SendBackError } from './errors.ts'
import type { DeadLetters, LetterQuery } from './letters.ts'
import { OffsetSet, type Place } from './offset-set.ts'
import { KeyedLetters } from './outdated.ts'
import type { Resend, SendBackCounts } from './results.ts'

export interface PlanOptions extends LetterQuery {
  /** Without a choice, a dead letter of unknown status refuses the run. */
  readonly resend?: Resend | undefined
}

interface TargetPlan {
  count: number
  /** The newest timestamp of each partition. */
  readonly newest: Map<number, number>
  readonly keyed: KeyedLetters
}

/** The keys of the dead letters for compacted topics are kept in memory. */
const MAX_KEYED_LETTERS = 1_000_000

/** Rejects with SendBackError, or the errors of the client. */
export async function planSendBack(
  client: Client,
  letters: DeadLetters,
  options: PlanOptions,
): Promise<{ readonly chosen: OffsetSet; readonly counts: SendBackCounts }> {
  const { chosen, found, plans } = await choose(letters, options)
  let outdated = 0
  for (const [name, plan] of plans) {
    const left = await plan.keyed.outdated(client, name, options)
    for (const letter of left) chosen.delete(letter)
    outdated += left.length
    plan.count -= left.length
    if (plan.count === 0) continue
    const retentionMs = await timestampRetentionMs(client, name)
    const problem = await expiryProblem(client, name, plan.newest, retentionMs)
    if (problem !== undefined) throw new SendBackError('expired', `The ${problem}`)
  }
  const targets = [...plans].flatMap(([topic, { count }]) => (count === 0 ? [] : { topic, count }))
  return { chosen, counts: { found, outdated, targets } }
}

async function choose(letters: DeadLetters, { topic, resend }: PlanOptions) {
  const chosen = new OffsetSet()
  const found = { new: 0, sent: 0, unknown: 0 }
  const plans = new Map<string, TargetPlan>()
  let keyedCount = 0
  let firstUnknown: { readonly letter: Place; readonly target: string } | undefined
  await letters.judge((letter, verdict, origin) => {
    if (verdict.status === 'blocked') {
      const { kind, text } = verdict.problem
      throw new SendBackError(kind, `${nameOf(topic, letter)} ${text}.`, letter)
    }
    const { status, target, partition } = verdict
    found[status]++
    if (status === 'unknown') firstUnknown ??= { letter, target: target.name }
    if (status !== 'new' && resend !== 'all' && resend !== status) return
    chosen.add(letter)
    let plan = plans.get(target.name)
    if (plan === undefined)
      plans.set(target.name, (plan = { count: 0, newest: new Map(), keyed: new KeyedLetters() }))
    plan.count++
    const time = letter.timestamp < 0 ? Infinity : letter.timestamp
    plan.newest.set(partition, Math.max(plan.newest.get(partition) ?? 0, time))
    if (!target.isCompacted || origin?.topic !== target.name || origin.offset === null) return
    plan.keyed.add(letter, { partition, offset: origin.offset })
    if (++keyedCount <= MAX_KEYED_LETTERS) return
    const limit = formatCount(MAX_KEYED_LETTERS)
    throw new SendBackError('too-many', `One run sends at most ${limit} to compacted topics.`)
  })
  if (firstUnknown !== undefined && resend === undefined) {
    const message =
      `${plural(found.unknown, 'dead letter')} may have been sent back before. Records of ` +
      `${firstUnknown.target} that could prove it have been deleted or cannot be read.` +
      (found.new === 0 ? '' : ` The topic also has ${plural(found.new, 'new dead letter')}.`)
    throw new SendBackError('unknown', message, firstUnknown.letter)
  }
  return { chosen, found, plans }
}
