// The options of `samsa run` that select hazards, and the rounds that follow from them.
import { invalidTopicName } from '../../broker/controller/topic-name.ts'
import { nearest } from '../../config/nearest.ts'
import { usageFailure } from '../../config/start-failure.ts'
import { HAZARD_KINDS, type HazardKind, type HazardRule } from '../../testing/hazards/hazard.ts'
import type { TrafficFilter, TrafficKind } from '../../testing/traffic-summary.ts'
import type { CommandDeclaration } from '../arguments.ts'

export const CHAOS_OPTIONS = {
  chaos: {
    type: 'boolean',
    doc:
      'Run the command once normally, then once for each hazard (a simulated delivery ' +
      'problem): redeliver, lost-ack, two variants of skew, and gaps. Exit with code 1 if a ' +
      'round fails; see docs/chaos.md',
  },
  'chaos-only': {
    type: 'string',
    multiple: true,
    value: 'HAZARD,...',
    doc: 'Like --chaos, but run only the listed hazards, such as redeliver,lost-ack (repeatable)',
  },
  spare: {
    type: 'string',
    multiple: true,
    value: 'CLIENT_ID',
    doc:
      "Do not simulate delivery problems for this client, such as a test's own producer or " +
      'consumer. In the ID, * matches any text and ? matches one character (repeatable)',
  },
  'may-hold': {
    type: 'string',
    multiple: true,
    value: 'TOPIC:KIND,...',
    doc:
      'Add a chaos round that injects KIND (tombstones or duplicates) into TOPIC. Use it ' +
      'for topics that may contain such records (repeatable)',
  },
} as const satisfies CommandDeclaration['options']

interface ChaosFlags {
  readonly chaos: boolean
  readonly 'chaos-only': readonly string[]
  readonly spare: readonly string[]
  readonly 'may-hold': readonly string[]
}

export interface PlannedRound {
  readonly name: string
  readonly hazard: HazardKind
  readonly rules: readonly HazardRule[]
}

export interface ChaosPlan {
  readonly rounds: readonly PlannedRound[]
  readonly traffic: TrafficFilter
}

/** The hazards that apply only to the topics for which --may-hold declares them. */
const DECLARED_KINDS: readonly HazardKind[] = ['tombstones', 'duplicates']

/** Returns undefined if the flags ask for no hazards. Throws StartFailure. */
export function chaosPlan(flags: ChaosFlags): ChaosPlan | undefined {
  const { spare } = flags
  const only = flags['chaos-only'].flatMap((text) => kindsIn('--chaos-only', text, HAZARD_KINDS))
  const declared = flags['may-hold'].flatMap(declarationsIn)
  if (!flags.chaos && only.length === 0) {
    if (spare.length === 0 && declared.length === 0) return undefined
    const option = spare.length > 0 ? '--spare' : '--may-hold'
    throw usageFailure(`Option ${option} requires --chaos or --chaos-only.`)
  }
  if (spare.includes('')) {
    throw usageFailure("Invalid value '' for --spare: expected a client ID, such as 'test-*'.")
  }
  const kinds = HAZARD_KINDS.filter((kind) => only.length === 0 || only.includes(kind))
  const rounds = kinds.flatMap((kind): PlannedRound[] => {
    const round = { name: kind, hazard: kind }
    if (kind === 'skew') {
      return (['even', 'odd'] as const).map((hide) => {
        return { ...round, name: `skew-${hide}`, rules: [{ kind, spare, hide }] }
      })
    }
    if (!DECLARED_KINDS.includes(kind)) return [{ ...round, rules: [{ kind, spare }] }]
    const topics = new Set(declared.filter((one) => one.kind === kind).map(({ topic }) => topic))
    const rules = [...topics].map((topic) => ({ kind, spare, topic }))
    if (rules.length > 0) return [{ ...round, rules }]
    if (!only.includes(kind)) return []
    throw usageFailure(
      `Option --chaos-only ${kind} requires a topic to inject ${kind} into. Add --may-hold ` +
        `TOPIC:${kind}.`,
    )
  })
  return { rounds, traffic: { spare, topics: declared.map(({ topic }) => topic) } }
}

/** Returns why the round's hazard cannot fire with this traffic, or undefined if it may. */
export function missingTraffic(
  { hazard, rules }: PlannedRound,
  traffic: readonly TrafficKind[],
): string | undefined {
  const unless = (needed: readonly TrafficKind[], problem: string): string | undefined => {
    if (needed.some((kind) => traffic.includes(kind))) return undefined
    const hasSpared = rules.some(({ spare = [] }) => spare.length > 0)
    return `${problem} in the calm round${hasSpared ? ', apart from spared clients' : ''}.`
  }
  if (hazard === 'lost-ack') return unless(['produce'], 'No producer wrote a record')
  if (hazard === 'skew') return unless(['partitions'], 'No consumer read two partitions')
  const topics = rules.flatMap(({ topic }) => topic ?? [])
  if (topics.length === 0) return unless(['consume'], 'No consumer read a topic')
  const needed = topics.map((topic): TrafficKind => `consume ${topic}`)
  return unless(needed, `No consumer read ${topics.join(' or ')}`)
}

function declarationsIn(text: string): { readonly topic: string; readonly kind: HazardKind }[] {
  const [, topic, kinds] = /^([^:]+):(.+)$/s.exec(text) ?? []
  if (topic === undefined || kinds === undefined) {
    throw usageFailure(
      `Invalid value '${text}' for --may-hold: expected TOPIC:tombstones, TOPIC:duplicates ` +
        'or TOPIC:tombstones,duplicates.',
    )
  }
  const problem = invalidTopicName(topic)
  if (problem !== undefined) throw usageFailure(`Invalid topic name in --may-hold: ${problem}.`)
  return kindsIn('--may-hold', kinds, DECLARED_KINDS).map((kind) => ({ topic, kind }))
}

function kindsIn(option: string, text: string, known: readonly HazardKind[]): HazardKind[] {
  return text.split(',').map((name) => {
    const kind = known.find((one) => one === name.trim())
    if (kind !== undefined) return kind
    const near = nearest(name, known)
    throw usageFailure(
      `Invalid value '${name}' for ${option}: expected one of ${known.join(', ')}.` +
        (near === undefined ? '' : ` Did you mean ${near}?`),
    )
  })
}
