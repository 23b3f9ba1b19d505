// Renders a lane for each node, with its state and its logs.
import type { Action } from '../acts.ts'
import { showsLog, showsNode } from '../concepts.ts'
import { controllerOf } from '../cluster-facts.ts'
import { groupsIn, offsetsPartitionOf } from '../group-facts.ts'
import { t } from '../language.ts'
import { type Focus, type Room, rowOf } from '../partition-rows.ts'
import { METADATA, isInternal, type NodeRow, type View } from '../tables.ts'
import { Word } from './lesson-text.tsx'
import { LogView } from './log-row.tsx'
import { NodeMenu } from './node-menu.tsx'
import { Shown, useConcepts } from './shown.tsx'

interface NodesProps {
  readonly view: View
  readonly act: (act: Action) => void
  readonly room: Room
  readonly showsQuorum: boolean
  readonly focus: Focus
  readonly select: (record: string) => void
  readonly showDisk: (node: number) => void
}

export function Nodes({ view, act, room, showsQuorum, focus, select, showDisk }: NodesProps) {
  const concepts = useConcepts()
  const nodes = [...view.nodes].filter(([id]) => showsNode(concepts, view, Number(id)))
  const names = [...view.partitions.keys()].filter((name) => !isInternal(name))
  const logs = showsQuorum ? [...names, METADATA] : names
  const logsOf = (id: string) => logs.filter((name) => showsLog(concepts, view, Number(id), name))
  const rows = new Map(logs.map((name) => [name, rowOf(view, name, focus, room)]))
  const counts = nodes.map(
    ([id]) => logsOf(id).filter((name) => view.logs.has(`${id}/${name}`)).length,
  )
  const isSquare = !showsQuorum && names.length === 3 && counts.every((count) => count === 3)
  const layout = isSquare
    ? 'three-logs-each'
    : Math.max(...counts) <= 1
      ? 'one-log-each'
      : 'stacked'
  return (
    <div class={`nodes ${layout}`}>
      {nodes.map(([id, node]) => (
        <article key={id} class={`node ${node.state}`} data-node={id}>
          <header>
            <span class="badge-of-node" data-place={id}>
              {id}
            </span>
            <h2>{t`Node ${id}`}</h2>
            <NodeSigns id={Number(id)} node={node} view={view} />
            <Shown with="failures">
              <NodeMenu act={act} id={Number(id)} node={node} view={view} showDisk={showDisk} />
            </Shown>
          </header>
          {concepts.has('elections') && <ElectionVotes node={node} view={view} />}
          {logsOf(id).map((name) => (
            <LogView
              key={name}
              {...{ view, name, focus, select }}
              row={rows.get(name)!}
              widthPx={room.widthPx}
              node={Number(id)}
            />
          ))}
        </article>
      ))}
      <Legend view={view} />
    </div>
  )
}

function Legend({ view }: { readonly view: View }) {
  const clients = [...view.clients.values()]
  return (
    <ul class="legend" aria-label={t`Legend`}>
      <Shown with="replicas">
        <li>
          <i class="committed" /> {t`replicated`}
        </li>
        <li>
          <i class="pending" /> {t`written, not yet known to be replicated`}
        </li>
      </Shown>
      {clients.some(({ state }) => state === 'open') && (
        <li>
          <i class="open" /> {t`in an open transaction`}
        </li>
      )}
      <Shown with="replicas">
        <li>
          <i class="watermark" /> <Word name="high watermark" /> ({t`reading stops here`})
        </li>
      </Shown>
      {clients.some(({ group }) => group !== null) && (
        <>
          <li>
            <span class="sign reads" /> {t`consumer position`}
          </li>
          <Shown with="groups">
            <li>
              <i class="assignment" /> {t`assigned partition`}
            </li>
          </Shown>
          <Shown with="commits">
            <li>
              <span class="sign committed" /> <Word name="committed offset" />
            </li>
          </Shown>
        </>
      )}
    </ul>
  )
}

interface SignsProps {
  readonly id: number
  readonly node: NodeRow
  readonly view: View
}

function NodeSigns({ id, node, view }: SignsProps) {
  const concepts = useConcepts()
  const state = {
    down: t`down`,
    failed: t`failed`,
    starting: t`starting`,
    stopping: t`stopping`,
    paused: t`paused`,
    running: undefined,
  }[node.state]
  const own = groupsIn(view).filter((group) => offsetsPartitionOf(view, group)?.leader === id)
  return (
    <p class="signs">
      {state !== undefined && <span class="badge bad">{state}</span>}
      {node.diskIsFull && <span class="badge bad">{t`disk full`}</span>}
      {node.state !== 'down' && node.role === 'leader' && concepts.has('controller') && (
        <span class="badge controller">
          {t`controller`}
          {concepts.has('elections') && <span>, {t`term ${node.epoch}`}</span>}
        </span>
      )}
      {node.state !== 'down' && own.length > 0 && concepts.has('coordinator') && (
        <span class="badge coordinator" title={own.join(', ')}>
          {own.length === 1 ? t`coordinator of ${own[0]}` : t`coordinator of ${own.length} groups`}
        </span>
      )}
    </p>
  )
}

/** Shows the votes that a node has received in an election, and why the election failed. */
function ElectionVotes({ node, view }: Omit<SignsProps, 'id'>) {
  const { votes, failedVotes = 0, state } = node
  const hasController = controllerOf(view) !== undefined
  if (votes === undefined || (state === 'starting' && hasController)) return null
  const needed = Math.floor(view.nodes.size / 2) + 1
  return (
    <p class="ballot">
      <span class="badge warn">
        {node.isPreVote === true ? t`requesting pre-votes` : t`requesting votes`}
      </span>
      {[...view.nodes.keys()].map(Number).map((id) => {
        const [kind, sign, title] = votes.granted.includes(id)
          ? ['good', '✓', t`node ${id} granted its vote`]
          : votes.rejected.includes(id)
            ? ['bad', '✕', t`node ${id} rejected the vote request`]
            : ['', '?', t`node ${id} has not responded`]
        return (
          <span key={id} class={`badge vote ${kind}`} title={title}>
            {id} {sign}
          </span>
        )
      })}
      <span>{t`${votes.granted.length} of ${needed} required votes`}</span>
      {failedVotes > 0 && (
        <b>
          {hasController
            ? votes.rejected.length > 0
              ? t`failed ${failedVotes}×: the other nodes have a controller`
              : t`failed ${failedVotes}×: no other node has responded`
            : t`failed ${failedVotes}×: without a majority, no metadata can be committed`}
        </b>
      )}
    </p>
  )
}
