// Draws the map. Nodes are links on top of an SVG with the edges, so they work with the keyboard
// and with screen readers.
import { useMemo } from 'preact/hooks'
import { count, plural } from '../format.ts'
import { withQuery } from '../routing.ts'
import {
  componentsOf,
  edgeId,
  edgesByNode,
  type Graph,
  isWarning,
  type MapEdge,
  type MapNode,
} from './graph.ts'
import { layoutsOf, shapeOf, sizeOf } from './layout.ts'
import { ProblemBadge } from './problems.tsx'
import { lagOf, summaryOf, trafficOf } from './wording.ts'

/** A larger component would block the page during its layout, and its edges could not be read. */
const MAX_COMPONENT_EDGES = 200
const MAX_COMPONENTS = 150
const MAX_LISTED_NODES = 300
const MAX_EXPANDED_UNUSED = 12
const MAX_SCREEN_READER_EDGES = 6

interface MapProps {
  readonly graph: Graph
  readonly selected: string | null
  /** The available width in pixels. */
  readonly width: number
  readonly zoom: number
}

export function FlowMap({ graph, ...view }: MapProps) {
  const components = componentsOf(graph)
  const connected = components.filter(({ edges }) => edges.length > 0)
  const single = components.flatMap(({ nodes, edges }) => (edges.length === 0 ? nodes : []))
  const unused = single.filter(isUnused)
  const omitted = connected.length - MAX_COMPONENTS
  return (
    <div class="map-parts" style={{ width: `${view.width}px` }}>
      <svg class="map-definitions" aria-hidden="true">
        <marker
          id="map-arrow"
          viewBox="0 0 8 8"
          refX="8"
          refY="4"
          markerWidth="8"
          markerHeight="8"
          markerUnits="userSpaceOnUse"
          orient="auto"
        >
          <path d="M0 0L8 4L0 8z" />
        </marker>
      </svg>
      <NodeList nodes={single.filter((node) => !isUnused(node))} selected={view.selected} />
      {connected.slice(0, MAX_COMPONENTS).map((part) =>
        part.edges.length > MAX_COMPONENT_EDGES ? (
          <div key={part.nodes[0]!.id} class="map-section">
            <p class="notice">
              These topics and clients have {count(part.edges.length)} connections, and the map
              draws at most {MAX_COMPONENT_EDGES}. Use the filter, or select one and click Focus.
            </p>
            <NodeList nodes={part.nodes} selected={view.selected} />
          </div>
        ) : (
          <Component key={part.nodes[0]!.id} graph={part} {...view} />
        ),
      )}
      {omitted > 0 ? (
        <p class="notice map-section">
          Use the filter to see {plural(omitted, 'more part')} of the map.
        </p>
      ) : null}
      {unused.length === 0 ? null : (
        <details
          class="map-section"
          open={unused.length <= MAX_EXPANDED_UNUSED || connected.length === 0}
        >
          <summary>{plural(unused.length, 'topic')} without known writers or readers</summary>
          <NodeList nodes={unused} selected={view.selected} />
        </details>
      )}
    </div>
  )
}

function isUnused({ kind, problems }: MapNode): boolean {
  return kind === 'topic' && !problems.some(isWarning)
}

function NodeList({ nodes, selected }: Pick<Graph, 'nodes'> & Pick<MapProps, 'selected'>) {
  if (nodes.length === 0) return null
  const omitted = nodes.length - MAX_LISTED_NODES
  return (
    <div class="map-list map-section">
      {nodes.slice(0, MAX_LISTED_NODES).map((node) => (
        <NodeLink key={node.id} node={node} selected={selected} />
      ))}
      {omitted > 0 ? <p class="faint">Use the filter to see {count(omitted)} more.</p> : null}
    </div>
  )
}

function Component({ graph, selected, width, zoom }: MapProps) {
  const layout = useMemo(() => layoutsOf(graph), [shapeOf(graph)])(width)
  const scale = layout.scale * zoom
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]))
  const edgesOf = edgesByNode(graph)
  const classOf = ({ from, to, records, recordsPerSecond }: MapEdge): string => {
    const state = recordsPerSecond > 0 ? 'busy' : records === 0 ? 'silent' : ''
    return `map-edge ${state} ${from === selected || to === selected ? 'chosen' : ''}`
  }
  return (
    <div
      class="map-part"
      style={{ width: `${layout.width * scale}px`, height: `${layout.height * scale}px` }}
    >
      <div style={{ transform: `scale(${scale})` }}>
        <svg width={layout.width} height={layout.height} aria-hidden="true">
          {graph.edges.map((edge) => (
            <path
              key={edgeId(edge)}
              class={classOf(edge)}
              d={layout.edges.get(edgeId(edge))!.path}
              marker-end="url(#map-arrow)"
            />
          ))}
        </svg>
        {graph.edges.map((edge) => (
          <span
            key={edgeId(edge)}
            class="map-label"
            title={edge.topics?.join(', ')}
            aria-hidden="true"
            style={positionStyle(layout.edges.get(edgeId(edge))!)}
          >
            {trafficOf(edge)}
            {edge.lag ? <b>lag {lagOf(edge)}</b> : null}
          </span>
        ))}
        {Array.from(layout.nodes, ([id, corner]) => (
          <NodeLink
            key={id}
            node={nodes.get(id)!}
            selected={selected}
            style={positionStyle(corner)}
            connections={screenReaderEdges(id, edgesOf.get(id)!, nodes)}
          />
        ))}
      </div>
    </div>
  )
}

function positionStyle({ x, y }: { readonly x: number; readonly y: number }) {
  return { position: 'absolute', left: `${x}px`, top: `${y}px` }
}

/** Describes a node's edges without their numbers, which a screen reader would keep repeating. */
function screenReaderEdges(
  id: string,
  edges: readonly MapEdge[],
  nodes: ReadonlyMap<string, MapNode>,
): string {
  if (edges.length > MAX_SCREEN_READER_EDGES) return plural(edges.length, 'connection')
  const words = nodes.get(id)!.kind === 'client' ? ['reads', 'writes'] : ['written by', 'read by']
  return edges
    .map(({ from, to, topics }) => {
      const [input, output] = topics ? ['reads from', 'writes for'] : words
      return to === id ? `${input} ${nodes.get(from)!.name}` : `${output} ${nodes.get(to)!.name}`
    })
    .join(', ')
}

interface NodeProps {
  readonly node: MapNode
  readonly selected: string | null
  readonly style?: ReturnType<typeof positionStyle>
  readonly connections?: string
}

function NodeLink({ node, selected, style, connections }: NodeProps) {
  const { id, kind, name, problems } = node
  const { width, height } = sizeOf(name)
  const [problem] = problems
  const isAbsent =
    kind === 'client' ? !node.client.isConnected : kind === 'topic' && node.topic.partitions === 0
  const isSelected =
    id === selected || (kind === 'stack' && node.topics.some((each) => each.id === selected))
  return (
    <a
      class={`map-node is-${kind} ${isAbsent ? 'absent' : ''}`}
      data-severity={problem?.severity}
      style={{ ...style, width: `${width}px`, height: `${height}px` }}
      href={withQuery({ node: id })}
      title={name}
      aria-current={isSelected ? 'true' : undefined}
    >
      <strong>
        <bdi>{name}</bdi>
      </strong>
      <small>{summaryOf(node)}</small>
      {problem === undefined ? null : <ProblemBadge of={problem} more={problems.length - 1} />}
      <span class="map-spoken">{connections}</span>
    </a>
  )
}
