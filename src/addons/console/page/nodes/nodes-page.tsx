// The Nodes page, with each node's leader and replica counts, its role in the controller quorum,
// and a link to its settings.
import { useContext } from 'preact/hooks'
import { Term } from '../../../ui/term.tsx'
import type { NodeInfo, NodesInfo } from '../../contract.ts'
import { pathTo } from '../routing.ts'
import { callApi } from '../api-client.ts'
import { ClusterContext } from '../cluster.ts'
import { Failure } from '../components/dialog.tsx'
import { count, size } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { SettingsView } from '../components/settings-view.tsx'

const POLL_INTERVAL_MS = 3000

export function NodesPage() {
  const { response, error } = usePolled('nodes', POLL_INTERVAL_MS, (signal) =>
    callApi('nodes', {}, signal),
  )
  return (
    <section class="page">
      <header class="bar">
        <h1>Nodes</h1>
        <span class="faint">{response === undefined ? '' : count(response.nodes.length)}</span>
      </header>
      <Failure error={error} />
      <div class="scroll">{response === undefined ? null : <Nodes facts={response} />}</div>
    </section>
  )
}

function Nodes({ facts: { nodes, quorum } }: { readonly facts: NodesInfo }) {
  const known = new Set(nodes.map(({ id }) => id))
  const controllers = (quorum?.replicas ?? []).filter(({ id }) => !known.has(id))
  const max = Math.max(1, ...nodes.map(({ leads }) => leads))
  const isMixed = nodes.some(({ program }) => program !== null && program !== 'Samsa')
  return (
    <table>
      <thead>
        <tr>
          <th>Node</th>
          <th class="wide-only">Address</th>
          <th>
            <Term name="controller">Controller</Term>
          </th>
          <th class="number">
            <Term name="leader">Leaders</Term>
          </th>
          <th class="bar-cell wide-only" />
          <th class="number">
            <Term name="replica">Replicas</Term>
          </th>
          <th class="number wide-only">Size</th>
          <th />
        </tr>
      </thead>
      <tbody>
        {nodes.map((node) => (
          <Node key={node.id} node={node} quorum={quorum} most={max} isMixed={isMixed} />
        ))}
        {controllers.map(({ id }) => (
          <tr key={id}>
            <td>{id}</td>
            <td class="faint wide-only">controller only</td>
            <td colSpan={6}>
              <Role id={id} quorum={quorum} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

interface NodeProps {
  readonly node: NodeInfo
  readonly quorum: NodesInfo['quorum']
  /** The highest number of partitions that any node leads. */
  readonly most: number
  /** True if some nodes do not run Samsa. Each row then shows the node's software. */
  readonly isMixed: boolean
}

function Node({ node, quorum, most: max, isMixed }: NodeProps) {
  const { id, address, rack, isFenced, program, leads, replicas, bytes } = node
  const isDown = useContext(ClusterContext)?.silent.includes(id) || isFenced
  return (
    <tr>
      <td>
        {id} {isMixed ? <span class="faint">{program} </span> : null}
        {isDown ? <span class="badge bad">{isFenced ? 'down' : 'no response'}</span> : null}
      </td>
      <td class="mono wide-only">
        {address}
        {rack === null ? '' : ` · ${rack}`}
      </td>
      <td>
        <Role id={id} quorum={quorum} />
      </td>
      <td class="number">{count(leads)}</td>
      <td class="bar-cell wide-only" aria-hidden="true">
        <span class="leads-bar" style={{ width: `${(100 * leads) / max}%` }} />
      </td>
      <td class="number">{count(replicas)}</td>
      <td class="number wide-only">{bytes === null ? '–' : size(bytes)}</td>
      <td class="number">{isDown ? null : <a href={pathTo('nodes', `${id}`)}>Settings</a>}</td>
    </tr>
  )
}

function Role({ id, quorum }: Pick<NodeProps, 'quorum'> & { readonly id: number }) {
  const own = quorum?.replicas.find((each) => each.id === id)
  if (quorum === null || own === undefined) return <span class="faint">–</span>
  const behind = own.lag === 0 ? '' : `, lag ${count(own.lag)}`
  if (quorum.leader === id) {
    return (
      <>
        <span class="badge good">active</span> <span class="faint">epoch {quorum.epoch}</span>
      </>
    )
  }
  return <span class="faint">{own.isVoter ? `voter${behind}` : `observer${behind}`}</span>
}

interface NodePageProps {
  readonly node: number
  readonly query: URLSearchParams
}

export function NodePage({ node, query }: NodePageProps) {
  return (
    <section class="page">
      <header class="bar">
        <h1 class="topic-name">
          <a href={pathTo('nodes')}>Nodes</a> <span class="faint">/</span> {node}
        </h1>
      </header>
      <SettingsView of={{ node }} query={query} />
    </section>
  )
}
