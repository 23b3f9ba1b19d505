// The two ways in which a reset can make a test pass on something other than what its set-up wrote.
import { plural } from '../../../base/number-text.ts'
import type { TopicLayout } from '../../broker/controller/restore.ts'
import { runningInternals, type StartedCluster } from '../brokers/started.ts'
import type { TestInterceptor } from '../interceptor/interceptor.ts'
import { topicsNamedIn } from '../requests/named-topics.ts'
import { layoutsOf } from './declared-topics.ts'
import type { RunnerTerms } from './runner-terms.ts'

const CLEANUP_POLICY = 'cleanup.policy'
const ALTERING_APIS = /^(CreatePartitions|.*AlterConfigs)$/

type LostTopics = ReadonlyMap<string, { readonly lost: TopicLayout }>

export interface ReturnedTopic {
  readonly name: string
  readonly before: TopicLayout
  readonly now: TopicLayout
}

/** Returns the fault rules and hazards of the tests, with their names in a sentence. */
export function rulesOf({
  faults,
  hazards,
}: TestInterceptor): Map<{ readonly fired: number }, string> {
  return new Map<{ readonly fired: number }, string>([
    ...faults.list().map((one) => [one, `fault rule for ${one.rule.api}`] as const),
    ...hazards.list().map((one) => [one, `hazard ${one.kind}`] as const),
  ])
}

export function unusedRuleWarning(name: string, { afterReset }: RunnerTerms): string {
  return (
    `The ${name} never fired: it was added outside a test, and the reset before the next test ` +
    `removed it. Add it in the test, or in ${afterReset}. If only that hook or fixture needs it, ` +
    'call its remove() method there.'
  )
}

/** Returns the set-up's topics that the broker has created automatically since the last reset. */
export function returnedTopics(started: StartedCluster, lostTopics: LostTopics): ReturnedTopic[] {
  const { createdTopics, isFull } = started.instruments.traffic.journal
  const image = runningInternals(started)[0]?.metadata.image()
  if (image === undefined || isFull) return []
  const names = [...lostTopics.keys()].filter((name) => !createdTopics.has(name))
  return Array.from(layoutsOf(image, names), ([name, now]) => {
    return { name, now, before: lostTopics.get(name)!.lost }
  })
}

export function changedTopicWarnings(
  started: StartedCluster,
  lostTopics: LostTopics,
  { keepTopic, skipResets }: RunnerTerms,
): string[] {
  if (lostTopics.size === 0) return []
  const [broker] = runningInternals(started)
  const defaultPolicy = broker?.configLayers().broker.get('log.cleanup.policy').join() ?? ''
  const policyOf = ({ config }: TopicLayout): string =>
    `${CLEANUP_POLICY}=${sortedList(config.get(CLEANUP_POLICY) ?? defaultPolicy)}`
  const countOf = ({ replicas }: TopicLayout): string => plural(replicas.length, 'partition')
  return returnedTopics(started, lostTopics).flatMap(({ name, before, now }) => {
    const changed = [countOf, policyOf].filter((textOf) => textOf(before) !== textOf(now))
    if (changed.length === 0 || isAltered(started, name)) return []
    const [was, is] = [before, now].map((one) => changed.map((textOf) => textOf(one)).join(' and '))
    return (
      `Topic ${name} was created outside a test with ${was}, but a test used it with ${is}: the ` +
      'reset before the test deleted it, and the broker created it again automatically. To keep it, ' +
      `${keepTopic}. If the tests build on each other, ${skipResets} instead.`
    )
  })
}

/** Whether a client has changed the topic's partitions or settings since the last reset. */
function isAltered({ instruments }: StartedCluster, topic: string): boolean {
  return instruments.traffic.requests
    .all()
    .some((one) => ALTERING_APIS.test(one.api) && topicsNamedIn(one).includes(topic))
}

function sortedList(text: string): string {
  return [...new Set(text.split(',').map((one) => one.trim()))].toSorted().join()
}
