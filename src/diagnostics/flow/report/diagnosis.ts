// The problems and statuses that the terminal, the commands and the console share. They are built
// about once a second while clients are active, so this must not count lags, which reads the logs.
//
// During a broker fault and for 30 seconds after it, the affected clients are not reported as
// stalled, stuck, slow or lost.
import type { Diagnosis, Forgotten, Problem } from '../../../telemetry/problem.ts'
import { problemsOfNode } from '../../findings/problems.ts'
import { listIn } from './clients.ts'
import { membershipProblems } from './membership.ts'
import { progressProblems } from './progress.ts'
import { sum } from './reader-sums.ts'
import { Recovery } from './recovery.ts'
import { comparesAll, mistypedSwitches, similarTopics } from './similar-topics.ts'
import { assess, statusOf } from './status.ts'
import type { Survey } from './survey.ts'
import { isComplete, type TopicUse, topicUses } from './topic-uses.ts'
import { MAX_SHOWN_INACTIVE } from '../../../telemetry/group-status.ts'
import { MAX_MISSING_SUBSCRIPTIONS } from '../../../telemetry/missing-topics.ts'

const MAX_DERIVED_PROBLEMS = 300

export function diagnose(survey: Survey, uses = topicUses(survey)): Diagnosis {
  const { node, tracker, traffic, groups, clients } = survey
  const { topicsByName } = node.metadata.image()
  const exists = (topic: string): boolean => topicsByName.has(topic)
  const context = { tracked: tracker.members.byId, exists, since: traffic.since }
  const assessed = groups.listed.map((group) => assess(survey, group))
  const recovery = new Recovery(survey, assessed)
  const derived = [
    ...assessed.flatMap(({ problem }) => problem ?? []),
    ...survey.tooSlow.guesses(),
    ...similarTopics(survey, uses),
    ...mistypedSwitches(survey, uses),
    ...groups.listed.flatMap((group) => membershipProblems(group, context)),
    ...clients.all.flatMap((client) => progressProblems(survey, client)),
  ].sort((one, other) => Number(one.severity === 'notice') - Number(other.severity === 'notice'))
  const all = problemsOfNode(node, {
    recovery,
    faults: survey.faults,
    derived: derived.slice(0, MAX_DERIVED_PROBLEMS),
    useOf(topic) {
      const use = uses.find(({ name }) => name === topic)
      const [writer] = use?.writers[0]?.identities ?? []
      const isWorking = use !== undefined && use.wasRead && use.offsets > 0
      return { writer: writer?.clientId, isIntended: isWorking || survey.wasCreated(topic) }
    },
  })
  const problems = all.filter(({ isResolved }) => !isResolved)
  const warnings = new Map<string | undefined, Problem[]>()
  for (const one of problems) if (one.severity === 'warning') listIn(warnings, one.group).push(one)
  const statuses = assessed.map((one) => statusOf(one, warnings.get(one.group.id) ?? []))
  const idle = statuses.filter(({ kind, group }) => kind === 'no-members' && !warnings.has(group))
  const old = new Set(idle.slice(MAX_SHOWN_INACTIVE))
  return {
    problems,
    resolved: all.filter(({ isResolved, severity }) => isResolved && severity === 'warning'),
    groups: statuses
      .map((one) => (old.has(one) ? { ...one, isOld: true } : one))
      .sort((one, other) => (one.group < other.group ? -1 : 1)),
    omittedGroups: groups.omitted.size,
    forgotten: forgottenIn(survey, uses, derived.length > MAX_DERIVED_PROBLEMS),
    recovery,
  }
}

/** While a limit hides current problems, the time serves as a number that keeps changing. */
function forgottenIn(survey: Survey, uses: readonly TopicUse[], isTruncated: boolean): Forgotten {
  const { node, tracker, traffic, groups, now } = survey
  const { rejections, lostMembers, autoCreations } = node.telemetry ?? {}
  const missing = uses.flatMap(({ partitions, readers }) => (partitions === 0 ? readers : []))
  const waiting = sum(missing.map(({ group }) => group?.members.length ?? 0))
  const ofClients = traffic.sources.forgotten + groups.omitted.size
  return {
    ...survey.forgotten(),
    ...((isTruncated || !isComplete(survey)) && { all: now }),
    'client-error': rejections?.forgotten,
    'missing-topic': waiting > MAX_MISSING_SUBSCRIPTIONS ? now : rejections?.forgotten,
    'member-lost': lostMembers?.forgotten,
    'repeated-record': tracker.partitions.forgottenFailures + groups.omittedCrashing,
    'similar-topics': comparesAll(uses) ? ofClients + (autoCreations?.forgotten ?? 0) : now,
  }
}
