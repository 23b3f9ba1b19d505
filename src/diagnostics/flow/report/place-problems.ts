// Decides on which topics and clients of the flow report each problem is shown.
import type { FlowClient, FlowProblem, FlowReport, FlowTopic } from '../../../telemetry/flow.ts'
import type { Problem } from '../../../telemetry/problem.ts'
import { isDefaultId } from '../client-ids.ts'
import { listIn } from './clients.ts'
import { byNames } from './names.ts'
import { groupProblems, toFlowProblem, useProblem } from './problems.ts'
import type { Survey } from './survey.ts'
import { isComplete, type TopicUse } from './topic-uses.ts'

/** Only the newest topics get hints about similar names, because all pairs are compared. */
const MAX_COMPARED_TOPICS = 200

/** Returns the topics and clients with their problems. The diagnosed ones precede the notices. */
export function placeProblems(
  survey: Survey,
  problems: readonly Problem[],
  uses: readonly TopicUse[],
  clients: readonly FlowClient[],
): Pick<FlowReport, 'topics' | 'clients'> {
  const newest = uses.slice(-MAX_COMPARED_TOPICS)
  const ofTopics = new Map(
    uses.map((use) => [use.name, problemsOfUse(survey, use, problems, newest)]),
  )
  const ofClients = new Map(clients.map((client) => [client, problemsOfClient(client, ofTopics)]))
  const topics = new Map<string, Omit<FlowTopic, 'problems'>>(uses.map((use) => [use.name, use]))

  for (const problem of problems) {
    const { kind, topic = '' } = problem
    if (kind === 'missing-topic') {
      // A listed topic already shows that it is missing.
      if (topics.has(topic)) continue
      // Producers and librdkafka's consumers only ask for the metadata of a missing topic.
      topics.set(topic, { name: topic, partitions: 0, offsets: 0 })
    }
    const shown = toFlowProblem(problem)
    const client = responsibleClient(clients, problem)
    if (client !== undefined) listIn(ofClients, client).unshift(shown)
    if (client === undefined || concernsTopic(problem)) listIn(ofTopics, topic).unshift(shown)
  }

  return {
    topics: [...topics.values()].sort(byNames).map(({ name, partitions, offsets }) => {
      return { name, partitions, offsets, problems: listIn(ofTopics, name) }
    }),
    clients: clients.map((client) => ({ ...client, problems: listIn(ofClients, client) })),
  }
}

/** Says that the topic is missing, or that it lacks readers or writers. */
function problemsOfUse(
  survey: Survey,
  use: TopicUse,
  problems: readonly Problem[],
  newest: readonly TopicUse[],
): FlowProblem[] {
  const own = problems.filter(({ topic }) => topic === use.name)
  const missing = own.filter((one) => one.kind === 'missing-topic' && one.severity === 'warning')
  if (missing.length > 0) return missing.map(toFlowProblem)
  // That problem already says why nobody reads the topic.
  if (own.some(({ kind }) => kind === 'unassigned-topic')) return []
  // An incomplete survey can still tell that a topic does not exist, but not that it is unused.
  if (use.partitions > 0 && !isComplete(survey)) return []
  const problem = useProblem(use, newest.includes(use) ? newest : [])
  return problem === undefined ? [] : [problem]
}

/** A connected client also shows the problems of its inputs, apart from a missing writer. */
function problemsOfClient(
  client: FlowClient,
  ofTopics: ReadonlyMap<string, FlowProblem[]>,
): FlowProblem[] {
  const inputs = client.isConnected ? client.reads : []
  const ofInputs = inputs.flatMap(({ topic }) => ofTopics.get(topic) ?? [])
  return [...groupProblems(client), ...ofInputs.filter(({ kind }) => kind !== 'no-writer')]
}

/** Returns undefined if no client fits, or if several do. */
function responsibleClient(
  clients: readonly FlowClient[],
  { kind, clientId, group, topic }: Problem,
): FlowClient | undefined {
  if (group !== undefined) return clients.find((client) => client.group === group)
  // The transaction coordinator does not know client IDs, and no client causes a broker's fault.
  if (kind === 'transaction-timeout' || kind === 'broker-fault') return undefined

  let candidates = clients.filter(({ clientIds }) => clientIds.includes(clientId))
  if (isDefaultId(clientId)) {
    // A client whose requests have all failed is not listed, but another with its ID may be.
    if (kind === 'client-error') return undefined
    candidates = candidates.filter((client) => usesTopic(client, topic))
  }
  return candidates.length === 1 ? candidates[0] : undefined
}

function usesTopic({ reads, writes }: FlowClient, topic: string | undefined): boolean {
  return [...reads, ...writes].some((traffic) => traffic.topic === topic)
}

/** Whether a problem is shown on its topic even if it is shown on a client. */
function concernsTopic({ kind, group }: Problem): boolean {
  return group === undefined || kind === 'unassigned-topic'
}
