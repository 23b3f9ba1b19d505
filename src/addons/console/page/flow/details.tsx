// The details of one node: its problems, its traffic in both directions and its members. The map's
// panel shows them, and the pages of topics and groups show parts of them.
import { useMemo } from 'preact/hooks'
import type { FlowNode } from '../../flow-contract.ts'
import { callApi } from '../api-client.ts'
import { Failure } from '../components/dialog.tsx'
import { briefCount, rate, time } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { pathTo, pathToGroup, pathToNode, withQuery } from '../routing.ts'
import { summarizeOld } from '../../flow-contract.ts'
import { type Graph, graphOf, isWarning, type MapNode, topicNodeId } from './graph.ts'
import { ProblemBadge, Problems } from './problems.tsx'
import { lagOf } from './wording.ts'

const POLL_INTERVAL_MS = 2000

export function useFlow({ hidesOld = false } = {}) {
  const { response, error } = usePolled('flow', POLL_INTERVAL_MS, (signal) =>
    callApi('flow', {}, signal),
  )
  const [whole, unavailable] =
    response !== undefined && 'unavailable' in response
      ? [undefined, response.unavailable]
      : [response]
  const report = useMemo(() => (whole && hidesOld ? summarizeOld(whole) : whole), [whole, hidesOld])
  const graph = useMemo(() => report && graphOf(report), [report])
  const wholeGraph = useMemo(() => (whole === report ? graph : whole && graphOf(whole)), [graph])
  return { report, graph, wholeGraph, unavailable, error }
}

/** The Clients tab of a topic, which lists its writers and readers. */
export function TopicClients({ topic }: { readonly topic: string }) {
  const { report, graph, unavailable, error } = useFlow()
  const node = graph?.nodes.find(({ id }) => id === topicNodeId(topic))
  return (
    <div class="scroll flow-details">
      <Failure error={error} />
      {report === undefined || graph === undefined ? (
        <p class="empty">{unavailable ?? (error === undefined ? 'Loading…' : '')}</p>
      ) : node === undefined ? (
        <p class="empty">The broker does not report the traffic of this topic.</p>
      ) : (
        <>
          <a class="button" href={withQuery({ focus: node.id }, pathTo('flow'))}>
            Show on the map
          </a>
          <NodeDetails node={node} graph={graph} />
          <p class="faint">
            Traffic since {time(report.since)}. {report.notes.join(' ')}
          </p>
        </>
      )}
    </div>
  )
}

/** The warnings on a group's page. */
export function GroupProblems({ group }: { readonly group: string }) {
  const client = useFlow().report?.clients.find((each) => each.group === group)
  return <Problems of={client?.problems.filter(isWarning) ?? []} />
}

interface Props {
  readonly node: MapNode
  readonly graph: Graph
}

export function NodeDetails({ node, graph }: Props) {
  return (
    <>
      {node.kind === 'stack' ? null : <Problems of={node.problems} />}
      <Traffic node={node} graph={graph} isInput />
      <Traffic node={node} graph={graph} isInput={false} />
      {node.kind === 'client' ? <ClientDetails of={node.client} /> : null}
      {node.kind === 'stack' ? (
        <ul class="flow-topics" aria-label="Topics">
          {node.topics.map(({ id, name }) => (
            <li key={id}>
              <a href={pathToNode(id)}>{name}</a>
            </li>
          ))}
        </ul>
      ) : null}
    </>
  )
}

function Traffic({ node, graph, isInput }: Props & { readonly isInput: boolean }) {
  const isClient = node.kind === 'client'
  const isRead = isClient === isInput
  const title = isClient ? (isRead ? 'Reads' : 'Writes') : isRead ? 'Readers' : 'Writers'
  const edges = graph.edges.filter(({ from, to }) => (isInput ? to : from) === node.id)
  if (edges.length === 0)
    return isClient ? null : <p class="faint">No known {title.toLowerCase()}.</p>
  const nodes = new Map(graph.nodes.map((each) => [each.id, each]))
  return (
    <table aria-label={title}>
      <thead>
        <tr>
          <th>{title}</th>
          {isRead ? <th class="number">Lag</th> : null}
          <th class="number">Records</th>
          <th class="number">Rate</th>
        </tr>
      </thead>
      <tbody>
        {edges.map((edge) => {
          const { from, to, records, recordsPerSecond } = edge
          const { id, name, problems } = nodes.get(isInput ? from : to)!
          return (
            <tr key={id}>
              <td>
                <a href={pathToNode(id)}>
                  <bdi>{name}</bdi>
                </a>{' '}
                {problems[0] === undefined ? null : <ProblemBadge of={problems[0]} />}
              </td>
              {isRead ? <td class="number">{lagOf(edge)}</td> : null}
              <td class="number">{briefCount(records)}</td>
              <td class="number">{rate(recordsPerSecond)}</td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}

function ClientDetails({ of }: { readonly of: FlowNode }) {
  const { members, clientIds, software, problems } = of
  // A streams application that has only global tables needs no partitions.
  const hasIdleMember = problems.some(
    ({ kind }) => kind === 'idle-member' || kind === 'shared-group',
  )
  return (
    <>
      {of.service === undefined || of.groups.length === 0 ? null : (
        <ul class="flow-topics" aria-label="Groups">
          {of.groups.map((group) => (
            <li key={group}>
              <a href={pathToGroup(group)}>
                Group <bdi>{group}</bdi>
              </a>
            </li>
          ))}
        </ul>
      )}
      {members.length === 0 ? null : (
        <table aria-label="Members">
          <thead>
            <tr>
              <th>Members</th>
              <th class="number">Partitions</th>
            </tr>
          </thead>
          <tbody>
            {members.map(({ memberId, clientId, partitions }) => (
              <tr key={memberId}>
                <td title={memberId}>
                  <bdi>{clientId === '' ? memberId : clientId}</bdi>
                </td>
                <td class="number">
                  {partitions === 0 && hasIdleMember ? (
                    <span class="badge warn">none</span>
                  ) : (
                    (partitions ?? 'unknown')
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {clientIds.length === 0 ? null : (
        <p class="faint">
          Client {clientIds.length === 1 ? 'ID' : 'IDs'}: <bdi>{clientIds.join(', ')}</bdi>
        </p>
      )}
      {software === null ? null : (
        <p class="faint">
          Library: <bdi>{software}</bdi>
        </p>
      )}
    </>
  )
}
