// Turns the broker's report into the nodes and edges of the map, and reduces large graphs.
import { isChangelogTopic } from '../../../../../protocol/streams-topics.ts'
import { addLags, combineServices, type FlowNode } from '../../flow-contract.ts'
import type { FlowClient, FlowProblem, FlowReport, FlowTopic } from '../../flow-contract.ts'

export type MapNode = {
  readonly id: string
  readonly name: string
  /** Warnings come first. */
  readonly problems: readonly FlowProblem[]
} & (
  | { readonly kind: 'topic'; readonly topic: FlowTopic }
  | { readonly kind: 'client'; readonly client: FlowNode }
  | { readonly kind: 'stack'; readonly topics: readonly MapNode[] }
)

/** An edge points in the direction in which records move. */
export interface MapEdge {
  readonly from: string
  readonly to: string
  readonly records: number
  readonly recordsPerSecond: number
  readonly lag: number | null
  readonly isLagPartial?: true
  /** The topics between two services, in the view without topics. */
  readonly topics?: readonly string[]
}

export interface Graph {
  readonly nodes: readonly MapNode[]
  readonly edges: readonly MapEdge[]
  /** The number of warnings that belong to no node, and are shown above the map. */
  readonly otherWarnings?: number
}

export function topicNodeId(topic: string): string {
  return `topic:${topic}`
}

export function clientNodeId(id: string): string {
  return `client:${id}`
}

/** Links name a client of the report, which the map may show as part of a service. */
export function resolveId({ nodes }: Graph, id: string | null): string | null {
  const isOwner = (node: MapNode): boolean =>
    node.kind === 'client' && node.client.partIds.some((part) => clientNodeId(part) === id)
  return nodes.find(isOwner)?.id ?? id
}

export function edgeId({ from, to }: MapEdge): string {
  return JSON.stringify([from, to])
}

export function graphOf({ topics, clients, notes }: FlowReport): Graph {
  const nodes: MapNode[] = []
  const edges: MapEdge[] = []
  for (const topic of topics) {
    const { name } = topic
    nodes.push({
      kind: 'topic',
      id: topicNodeId(name),
      name,
      topic,
      problems: warningsFirst(topic),
    })
  }
  for (const client of combineServices(clients)) {
    const id = clientNodeId(client.id)
    nodes.push({ kind: 'client', id, name: client.name, client, problems: warningsFirst(client) })
    for (const write of client.writes) {
      edges.push({ ...write, from: id, to: topicNodeId(write.topic), lag: null })
    }
    for (const read of client.reads) edges.push({ ...read, from: topicNodeId(read.topic), to: id })
  }
  // A report that reached a limit may have traffic of a topic that it does not list.
  const ids = new Set(nodes.map(({ id }) => id))
  const otherWarnings = notes.filter((note) => note.startsWith('Warning: ')).length
  return {
    nodes,
    edges: edges.filter(({ from, to }) => ids.has(from) && ids.has(to)),
    otherWarnings,
  }
}

function warningsFirst({ problems }: FlowTopic | FlowClient): FlowProblem[] {
  return problems.toSorted((one, other) => Number(isWarning(other)) - Number(isWarning(one)))
}

/** A warning may be shown on both a topic and a client. */
export function warningCount({ nodes, otherWarnings = 0 }: Graph): number {
  const warnings = nodes.flatMap(({ problems }) => problems.filter(isWarning))
  return new Set(warnings.map(({ message }) => message)).size + otherWarnings
}

export function isWarning({ severity }: FlowProblem): boolean {
  return severity === 'warning'
}

export interface Filter {
  readonly text: string
  readonly onlyProblems: boolean
  /** The ID of the node whose neighbourhood is shown. */
  readonly focus: string | null
}

/** Two steps lead from a service through its topics to the services before and after it. */
const FOCUS_STEPS = 2

/** Keeps the nodes that match the filter, and their direct neighbours. */
export function filterGraph(graph: Graph, { text, onlyProblems, focus }: Filter): Graph {
  const scope = focus === null ? graph : neighbourhood(graph, [focus], FOCUS_STEPS)
  const wanted = text.trim().toLowerCase()
  const matches = scope.nodes.filter((node) => {
    if (onlyProblems && !node.problems.some(isWarning)) return false
    const names =
      node.kind === 'client'
        ? [node.name, ...node.client.groups, ...node.client.clientIds]
        : [node.name]
    return names.some((name) => name.toLowerCase().includes(wanted))
  })
  return neighbourhood(
    scope,
    matches.map(({ id }) => id),
    1,
  )
}

/** Follows the edges upstream and downstream, without changing direction on the way. */
export function neighbourhood(
  { nodes, edges }: Graph,
  ids: readonly string[],
  steps: number,
): Graph {
  const upstream = new Set(ids)
  const downstream = new Set(ids)
  let followed: MapEdge[] = []
  for (let step = 0; step < steps; step++) {
    followed = edges.filter(({ from, to }) => upstream.has(to) || downstream.has(from))
    for (const edge of followed.filter(({ to }) => upstream.has(to))) upstream.add(edge.from)
    for (const edge of followed.filter(({ from }) => downstream.has(from))) downstream.add(edge.to)
  }
  return {
    nodes: nodes.filter(({ id }) => upstream.has(id) || downstream.has(id)),
    edges: followed,
  }
}

/**
 * Returns the IDs of the changelog topics of streams applications, which the map hides by default.
 * A changelog that has a problem, or that another client uses, is not included.
 */
export function changelogsOf(graph: Graph): Set<string> {
  const edgesOf = edgesByNode(graph)
  const found = new Set<string>()
  for (const node of graph.nodes) {
    if (node.kind !== 'client') continue
    for (const { topic } of [...node.client.writes, ...node.client.reads]) {
      if (!node.client.groups.some((group) => isChangelogTopic(topic, group))) continue
      const id = topicNodeId(topic)
      if (edgesOf.get(id)?.every(({ from, to }) => from === node.id || to === node.id))
        found.add(id)
    }
  }
  for (const { id, problems } of graph.nodes) if (problems.length > 0) found.delete(id)
  return found
}

export function withoutNodes({ nodes, edges }: Graph, ids: ReadonlySet<string>): Graph {
  return {
    nodes: nodes.filter(({ id }) => !ids.has(id)),
    edges: edges.filter(({ from, to }) => !ids.has(from) && !ids.has(to)),
  }
}

/** Numbers the nodes so that each comes after its inputs, as far as cycles allow. */
export function flowOrder(graph: Graph): Map<string, number> {
  const edgesOf = edgesByNode(graph)
  const targets = new Set(graph.edges.map(({ to }) => to))
  const ids = graph.nodes.map(({ id }) => id)
  const pending = [...targets, ...ids.filter((id) => !targets.has(id))].map((id) => ({
    id,
    isLeaving: false,
  }))
  const seen = new Set<string>()
  const order = new Map<string, number>()
  // A depth-first search from the sources leaves the most downstream nodes first.
  while (pending.length > 0) {
    const { id, isLeaving } = pending.pop()!
    if (isLeaving) order.set(id, ids.length - order.size)
    if (seen.has(id)) continue
    seen.add(id)
    pending.push({ id, isLeaving: true })
    for (const { to } of edgesOf.get(id) ?? []) pending.push({ id: to, isLeaving: false })
  }
  return order
}

const MIN_STACKED_TOPICS = 8

/**
 * Replaces many topics that have the same writers, readers and notices with one node, and adds up
 * their edges. A topic with a warning always keeps its own node.
 */
export function stackTopics(graph: Graph): Graph {
  const edgesOf = edgesByNode(graph)
  const similar = new Map<string, MapNode[]>()
  for (const node of graph.nodes) {
    const own = edgesOf.get(node.id)
    if (node.kind !== 'topic' || own === undefined || node.problems.some(isWarning)) continue
    const ends = own.map(({ from, to }) => (from === node.id ? `>${to}` : `<${from}`))
    append(similar, JSON.stringify([ends, node.problems.map(({ kind }) => kind)]), node)
  }
  const stackOf = new Map<string, MapNode>()
  for (const topics of similar.values()) {
    if (topics.length < MIN_STACKED_TOPICS) continue
    const { name: first, problems } = topics[0]!
    const name = `${topics.length} topics`
    const stack: MapNode = { kind: 'stack', id: `stack:${first}`, name, problems, topics }
    for (const { id } of topics) stackOf.set(id, stack)
  }
  const idOf = (id: string): string => stackOf.get(id)?.id ?? id
  const edges = graph.edges.map((edge) => ({ ...edge, from: idOf(edge.from), to: idOf(edge.to) }))
  const nodes = new Set(graph.nodes.map((node) => stackOf.get(node.id) ?? node))
  return { nodes: [...nodes], edges: mergeEdges(edges) }
}

/** A topic that would need more edges than this keeps its node. */
const MAX_EDGES_FOR_TOPIC = 30

/**
 * Replaces each topic with edges from its writers to its readers, unless it has a warning. An edge
 * has the reader's lag, and is idle if either side is.
 */
export function servicesOnly(graph: Graph): Graph {
  const edgesOf = edgesByNode(graph)
  const replaced = new Set<string>()
  const direct: MapEdge[] = []
  for (const { kind, id, name, problems } of graph.nodes) {
    if (kind !== 'topic' || problems.some(isWarning)) continue
    const writes = edgesOf.get(id)?.filter(({ to }) => to === id) ?? []
    const reads = edgesOf.get(id)?.filter(({ from }) => from === id) ?? []
    if (writes.length > 1 && reads.length > 1 && writes.length * reads.length > MAX_EDGES_FOR_TOPIC)
      continue
    replaced.add(id)
    for (const write of writes) {
      for (const read of reads.filter(({ to }) => to !== write.from)) {
        const records = Math.min(write.records, read.records)
        const recordsPerSecond = Math.min(write.recordsPerSecond, read.recordsPerSecond)
        direct.push({ ...read, from: write.from, records, recordsPerSecond, topics: [name] })
      }
    }
  }
  const { nodes, edges } = withoutNodes(graph, replaced)
  return { nodes, edges: [...edges, ...mergeEdges(direct)] }
}

/** Adds up the edges that connect the same two nodes. */
function mergeEdges(all: readonly MapEdge[]): MapEdge[] {
  const edges = new Map<string, MapEdge>()
  for (const edge of all) {
    const before = edges.get(edgeId(edge))
    const sums = before && {
      records: before.records + edge.records,
      recordsPerSecond: before.recordsPerSecond + edge.recordsPerSecond,
      ...addLags(before, edge),
      ...(before.topics && { topics: before.topics.concat(edge.topics ?? []) }),
    }
    edges.set(edgeId(edge), { ...edge, ...sums })
  }
  return [...edges.values()]
}

/** Returns the connected components, largest first. */
export function componentsOf(graph: Graph): Graph[] {
  const edgesOf = edgesByNode(graph)
  const componentOf = new Map<string, { nodes: MapNode[]; edges: MapEdge[] }>()
  for (const node of graph.nodes) {
    if (!componentOf.has(node.id)) {
      const component = { nodes: [], edges: [] }
      const reached = new Set([node.id])
      for (const id of reached) {
        componentOf.set(id, component)
        for (const { from, to } of edgesOf.get(id) ?? []) reached.add(from).add(to)
      }
    }
    componentOf.get(node.id)!.nodes.push(node)
  }
  for (const edge of graph.edges) componentOf.get(edge.from)!.edges.push(edge)
  return [...new Set(componentOf.values())].toSorted((a, b) => b.nodes.length - a.nodes.length)
}

export function edgesByNode({ edges }: Graph): Map<string, MapEdge[]> {
  const found = new Map<string, MapEdge[]>()
  for (const edge of edges) {
    append(found, edge.from, edge)
    append(found, edge.to, edge)
  }
  return found
}

function append<Item>(lists: Map<string, Item[]>, key: string, item: Item): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}
