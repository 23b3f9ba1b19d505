// The options of `samsa run` that select hazards, and the rounds that follow from them.
import { invalidTopicName } from '../../../broker/controller/topic-name.ts'
import { closestMatch } from '../../../../base/nearest.ts'
import { usageFailure } from '../../../../base/start-failure.ts'
import { HAZARD_KINDS, type HazardKind, type HazardRule } from '../../../testing/hazards/hazard.ts'
import { recordsName } from '../../../testing/hazards/wording.ts'
import type { OutputFilter } from '../../../testing/hazards/output/output-log.ts'
import type { TrafficFilter, TrafficKind } from '../../../testing/hazards/run/traffic-summary.ts'
import { type CommandDeclaration, splitList } from '../../shared/arguments.ts'
import { DEFAULT_ACCEPTED_FILE } from './accepted-file.ts'

export const CHAOS_OPTIONS = {
  'chaos-basic': {
    type: 'boolean',
    heading: 'Chaos runs find double processing and lost data (see docs/guides/chaos.md)',
    doc: 'Start here: redeliver a record, then fail a send',
  },
  chaos: {
    type: 'boolean',
    brief: 'Run the hazards redeliver, lost-ack, skew and gaps',
    doc:
      'Run the command once normally, then once for each of these hazards (simulated delivery ' +
      'problems): redeliver, lost-ack, two variants of skew, and gaps',
  },
  'chaos-quick': {
    type: 'boolean',
    doc: 'Like --chaos, but combine most hazards in one round',
  },
  'chaos-only': {
    type: 'string',
    multiple: true,
    value: 'HAZARD,...',
    brief: 'Run only these hazards, such as failed-send,gaps',
    doc: 'Like --chaos, but run only the listed hazards, such as failed-send,gaps (repeatable)',
  },
  'chaos-topic': {
    type: 'string',
    multiple: true,
    value: 'TOPIC',
    brief: 'Limit hazards to this topic (repeatable)',
    doc:
      'Simulate delivery problems only for this topic. In TOPIC, * matches any text and ? ' +
      'matches one character (repeatable; default: all topics)',
  },
  accept: {
    type: 'boolean',
    brief: 'Accept failed assertions in later chaos runs',
    doc:
      'Record the tests whose assertions fail under a hazard, so that later chaos runs fail ' +
      'only on something new',
  },
  'accept-file': {
    type: 'string',
    value: 'FILE',
    brief: `Store accepted tests (default: ${DEFAULT_ACCEPTED_FILE})`,
    doc: `Keep the accepted tests in FILE (default: ${DEFAULT_ACCEPTED_FILE})`,
  },
  'no-probes': {
    type: 'boolean',
    brief: 'Load nothing into test runners; judge by exit code',
    doc:
      'Load nothing into test runners during a chaos run. Rounds are then judged only by the ' +
      "command's exit code",
  },
  'spare-readers': {
    type: 'string',
    multiple: true,
    value: 'TOPIC',
    heading: 'Describe your tests to a chaos run (repeatable; * and ? are wildcards)',
    brief: 'Exempt every group that subscribes to TOPIC',
    doc:
      "Exempt every group that subscribes to TOPIC, such as the tests' readers of an output. " +
      'TOPIC may contain * and ? (repeatable)',
  },
  'spare-group': {
    type: 'string',
    multiple: true,
    value: 'GROUP',
    brief: 'Exempt this consumer group',
    doc: 'Exempt this consumer group. GROUP may contain * and ? (repeatable)',
  },
  'may-repeat': {
    type: 'string',
    multiple: true,
    value: 'TOPIC',
    brief: 'Declare that TOPIC is written at least once',
    doc:
      'Declare that TOPIC is written at least once. Exempt readers do not see the copies that ' +
      'a hazard causes. TOPIC may contain * and ? (repeatable)',
  },
  spare: {
    type: 'string',
    multiple: true,
    value: 'CLIENT_ID',
    brief: "Exempt this client, such as a test's own producer",
    doc:
      "Do not simulate delivery problems for this client, such as a test's own producer or " +
      'consumer. In the ID, * matches any text and ? matches one character (repeatable)',
  },
  'spare-topic': {
    type: 'string',
    multiple: true,
    value: 'TOPIC',
    brief: 'Exempt this topic, and do not compare its records',
    doc:
      'Do not simulate delivery problems for this topic, and do not compare its records. ' +
      'TOPIC may contain * and ? (repeatable)',
  },
  'may-hold': {
    type: 'string',
    multiple: true,
    value: 'TOPIC:KIND,...',
    brief: 'Inject tombstones, duplicates or malformed records',
    doc:
      'Add a chaos round that injects KIND (tombstones, duplicates or malformed) into TOPIC. ' +
      'Use it for topics that may contain such records. TOPIC may contain * and ? (repeatable)',
  },
} as const satisfies CommandDeclaration['options']

interface ChaosFlags {
  readonly chaos: boolean
  readonly 'chaos-basic': boolean
  readonly 'spare-readers': readonly string[]
  readonly 'spare-group': readonly string[]
  readonly 'may-repeat': readonly string[]
  readonly strict: boolean
  readonly 'chaos-quick': boolean
  readonly 'chaos-only': readonly string[]
  readonly 'chaos-topic': readonly string[]
  readonly spare: readonly string[]
  readonly 'spare-topic': readonly string[]
  readonly 'may-hold': readonly string[]
  readonly accept: boolean
  readonly 'accept-file': string | undefined
  readonly 'no-probes': boolean
}

/** 'combined' is the round of --chaos-quick that has several hazards. */
export type RoundHazard = HazardKind | 'combined'

export interface PlannedRound {
  readonly name: string
  readonly hazard: RoundHazard
  readonly rules: readonly HazardRule[]
}

export interface ChaosPlan {
  /** One hazard each. A quick run combines them once it knows which can fire. */
  readonly rounds: readonly PlannedRound[]
  readonly isQuick: boolean
  /** Whether --chaos-basic alone has chosen the hazards. */
  readonly isBasic: boolean
  readonly isStrict: boolean
  readonly usesProbes: boolean
  readonly traffic: TrafficFilter
  readonly output: OutputFilter
  readonly acceptance: {
    readonly file: string
    /** Whether a missing file is an error. */
    readonly isRequired: boolean
    readonly isAdding: boolean
  }
}

/** The hazards that apply only to the topics for which --may-hold declares them. */
const DECLARED_KINDS: readonly HazardKind[] = ['tombstones', 'duplicates', 'malformed']
const BASIC_KINDS: readonly HazardKind[] = ['redeliver', 'failed-send']
const CHAOS_KINDS: readonly HazardKind[] = ['redeliver', 'lost-ack', 'skew', 'gaps']
const DEPENDENT_OPTIONS = [
  'chaos-topic',
  'spare',
  'spare-topic',
  'spare-readers',
  'spare-group',
  'may-repeat',
  'may-hold',
  'accept',
  'accept-file',
  'no-probes',
] as const

/** Returns undefined if the flags ask for no hazards. Throws StartFailure. */
export function chaosPlan(flags: ChaosFlags): ChaosPlan | undefined {
  const { 'may-repeat': mayRepeat, 'accept-file': file } = flags
  const isFull = flags.chaos || flags['chaos-quick']
  const only = flags['chaos-only'].flatMap((text) => kindsIn('--chaos-only', text, HAZARD_KINDS))
  const declared = flags['may-hold'].flatMap(declarationsIn)
  if (!isFull && !flags['chaos-basic'] && only.length === 0) {
    const option = DEPENDENT_OPTIONS.find((name) => [flags[name] || []].flat().length > 0)
    if (option === undefined) return undefined
    throw usageFailure(
      `Option --${option} requires --chaos, --chaos-basic, --chaos-quick or --chaos-only.`,
    )
  }
  checkValues(flags)
  const exempt = exemptionsIn(flags)
  const selected = [...new Set(flags['chaos-topic'])]
  const preset = [
    ...(isFull ? CHAOS_KINDS : []),
    ...(flags['chaos-basic'] ? BASIC_KINDS : []),
    ...DECLARED_KINDS,
  ]
  const kinds = HAZARD_KINDS.filter((kind) => (only.length > 0 ? only : preset).includes(kind))
  const rounds = kinds.flatMap((kind): PlannedRound[] => {
    const isDeclared = DECLARED_KINDS.includes(kind)
    const topics = isDeclared
      ? [...new Set(declared.filter((one) => one.kind === kind).map(({ topic }) => topic))]
      : selected
    if (isDeclared && topics.length === 0) {
      if (!only.includes(kind)) return []
      throw usageFailure(
        `Option --chaos-only ${kind} requires a topic to inject ${recordsName(kind)} into. ` +
          `Add --may-hold TOPIC:${kind}.`,
      )
    }
    const rule: HazardRule = { kind, ...exempt }
    const rules = topics.length === 0 ? [rule] : topics.map((topic) => ({ ...rule, topic }))
    if (kind !== 'skew') return [{ name: kind, hazard: kind, rules }]
    return (['even', 'odd'] as const).map((hide) => {
      return { name: `skew-${hide}`, hazard: kind, rules: rules.map((one) => ({ ...one, hide })) }
    })
  })
  return {
    rounds,
    isQuick: flags['chaos-quick'],
    isBasic: !isFull && only.length === 0,
    isStrict: flags.strict,
    usesProbes: !flags['no-probes'],
    traffic: { ...exempt, topics: [...selected, ...declared.map(({ topic }) => topic)] },
    output: { ...exempt, ...(mayRepeat.length > 0 && { mayRepeat }) },
    acceptance: {
      file: file ?? DEFAULT_ACCEPTED_FILE,
      isRequired: file !== undefined && !flags.accept,
      isAdding: flags.accept,
    },
  }
}

/** Omits unused options, which a fixture from an older installation of Samsa would reject. */
function exemptionsIn(flags: ChaosFlags): Omit<OutputFilter, 'mayRepeat'> {
  const {
    'spare-topic': spareTopics,
    'spare-readers': spareReaders,
    'spare-group': spareGroups,
  } = flags
  return {
    spare: flags.spare,
    ...(spareTopics.length > 0 && { spareTopics }),
    ...(spareReaders.length > 0 && { spareReaders }),
    ...(spareGroups.length > 0 && { spareGroups }),
  }
}

function checkValues(flags: ChaosFlags): void {
  if (flags['spare-group'].includes('')) {
    throw usageFailure("Invalid value '' for --spare-group: expected a group ID, such as 'test-*'.")
  }
  if (flags.spare.includes('')) {
    throw usageFailure("Invalid value '' for --spare: expected a client ID, such as 'test-*'.")
  }
  for (const option of ['chaos-topic', 'spare-topic', 'spare-readers', 'may-repeat'] as const) {
    for (const pattern of flags[option]) checkTopicPattern(`--${option}`, pattern)
  }
  if (flags['accept-file'] === '') {
    throw usageFailure("Invalid value '' for --accept-file: expected a file name.")
  }
  if (flags.accept && flags['no-probes']) {
    throw usageFailure('Cannot use --accept with --no-probes, because it needs the names of tests.')
  }
}

function checkTopicPattern(option: string, pattern: string): void {
  const example = pattern.replaceAll(/[*?]/g, 'x')
  const problem = invalidTopicName(example)?.replace(example, () => pattern)
  if (problem !== undefined) throw usageFailure(`Invalid topic name in ${option}: ${problem}.`)
}

/** The two halves of 'skew' would cancel each other out, so only the first is included. */
export function combinedRound(parts: readonly PlannedRound[]): PlannedRound {
  const rules = parts.flatMap((part) => part.rules).filter(({ hide }) => hide !== 'odd')
  return { name: 'combined', hazard: 'combined', rules }
}

/** Returns why the round's hazard cannot fire with this traffic, or undefined if it may. */
export function missingTraffic(
  { hazard, rules }: PlannedRound,
  traffic: readonly TrafficKind[],
): string | undefined {
  const unless = (needed: readonly TrafficKind[], problem: string): string | undefined => {
    if (needed.some((kind) => traffic.includes(kind))) return undefined
    const hasSpared = rules.some(({ spare = [], spareTopics }) => spare.length > 0 || spareTopics)
    return `${problem} in the calm round${hasSpared ? ', apart from exemptions' : ''}.`
  }
  if (hazard === 'lost-ack') return unless(['produce'], 'No producer wrote a record')
  if (hazard === 'skew') return unless(['partitions'], 'No consumer read two partitions')
  if (hazard === 'failed-send') return unless(['produce'], 'No producer wrote a record')
  const topics = rules.flatMap(({ topic }) => topic ?? [])
  if (topics.length === 0) return unless(['consume'], 'No consumer read a topic')
  const needed = topics.map((topic): TrafficKind => `consume ${topic}`)
  return unless(needed, `No consumer read ${topics.join(' or ')}`)
}

function declarationsIn(text: string): { readonly topic: string; readonly kind: HazardKind }[] {
  const [, topic, kinds] = /^([^:]+):(.+)$/s.exec(text) ?? []
  if (topic === undefined || kinds === undefined) {
    throw usageFailure(
      `Invalid value '${text}' for --may-hold: expected TOPIC:tombstones, TOPIC:duplicates, ` +
        'TOPIC:malformed or a list such as TOPIC:tombstones,duplicates.',
    )
  }
  checkTopicPattern('--may-hold', topic)
  return kindsIn('--may-hold', kinds, DECLARED_KINDS).map((kind) => ({ topic, kind }))
}

function kindsIn(option: string, text: string, known: readonly HazardKind[]): HazardKind[] {
  return splitList(text).map((name) => {
    const kind = known.find((one) => one === name.trim())
    if (kind !== undefined) return kind
    const near = closestMatch(name, known)
    throw usageFailure(
      `Invalid value '${name}' for ${option}: expected one of ${known.join(', ')}.` +
        (near === undefined ? '' : ` Did you mean ${near}?`),
    )
  })
}
