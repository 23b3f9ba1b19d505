// The Map page, which shows who writes and reads each topic. The URL holds the filter, the
// zoom and the selected node.
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Failure } from '../components/dialog.tsx'
import { FilterField } from '../components/filter-field.tsx'
import { count, time } from '../format.ts'
import { useShortcuts } from '../hooks.ts'
import { pathTo, pathToGroup, updateQuery, withQuery } from '../routing.ts'
import { NodeDetails, useFlow } from './details.tsx'
import {
  changelogsOf,
  filterGraph,
  type Graph,
  type MapNode,
  neighbourhood,
  resolveId,
  servicesOnly,
  stackTopics,
  withoutNodes,
  warningCount,
} from './graph.ts'
import { FlowMap } from './map.tsx'
import { summaryOf } from './wording.ts'

const ZOOMS = [0.25, 0.5, 0.75, 1, 1.25, 1.5]
/** The map's padding and scroll bar, in pixels. */
const MAP_MARGIN = 48

export function FlowPage({ query }: { readonly query: URLSearchParams }) {
  const hidesOld = !query.get('q') && !query.has('focus')
  const { report, graph, wholeGraph, unavailable, error } = useFlow({ hidesOld })
  const zoom = ZOOMS.find((each) => each === Number(query.get('zoom'))) ?? 1
  return (
    <section class="page">
      <header class="bar">
        <h1>Map</h1>
        {graph === undefined ? null : (
          <>
            <Filters graph={graph} query={query} />
            <select
              class="field"
              aria-label="Zoom"
              value={zoom}
              onChange={({ currentTarget: { value } }) =>
                updateQuery({ zoom: value === '1' ? null : value }, { replace: true })
              }
            >
              {ZOOMS.map((each) => (
                <option key={each} value={each}>
                  {100 * each}%
                </option>
              ))}
            </select>
          </>
        )}
      </header>
      <Failure error={error} />
      {unavailable === undefined ? null : (
        <div class="empty">
          <h2>The map is not available</h2>
          <p>{unavailable}</p>
        </div>
      )}
      {report?.notes.map((note) => (
        <Note key={note} text={note} />
      ))}
      {graph && wholeGraph && <MapAndPanel {...{ graph, wholeGraph, query, zoom }} />}
      {report === undefined ? null : (
        <p class="faint map-legend wide-only">
          {query.has('services')
            ? 'Arrows lead from the writers of topics to their readers.'
            : `Arrows show records per second, or when idle, the total since ${time(report.since).replace(/\.\d+$/, '')}.`}{' '}
          A dashed arrow has carried no record.
        </p>
      )}
    </section>
  )
}

/** On a phone, the notes leave little room for the map, so each can be closed. */
function Note({ text }: { readonly text: string }) {
  const [isOpen, setIsOpen] = useState(true)
  return isOpen ? (
    <p class="notice map-note">
      {text}
      <button
        class="button plain icon"
        aria-label="Close the note"
        onClick={() => setIsOpen(false)}
      >
        ✕
      </button>
    </p>
  ) : null
}

interface Props {
  readonly graph: Graph
  readonly query: URLSearchParams
}

function Filters({ graph, query }: Props) {
  const changelogs = changelogsOf(graph).size
  return (
    <>
      <FilterField query={query} by="topic, group or client" />
      {query.has('focus') ? (
        <a class="button" href={withQuery({ focus: null })}>
          Clear focus
        </a>
      ) : null}
      <Switch query={query} name="services" label="Services only" />
      <Switch
        query={query}
        name="problems"
        label={`Only problems (${count(warningCount(graph))})`}
      />
      {changelogs === 0 || query.has('services') ? null : (
        <Switch query={query} name="changelogs" label={`Changelog topics (${count(changelogs)})`} />
      )}
    </>
  )
}

function Switch({ query, name, label }: Pick<Props, 'query'> & Record<'name' | 'label', string>) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={query.has(name)}
        onChange={(event) => updateQuery({ [name]: event.currentTarget.checked ? 'yes' : null })}
      />
      {label}
    </label>
  )
}

interface MapProps extends Props {
  /** Includes the old groups and clients, which `graph` may leave out. */
  readonly wholeGraph: Graph
  readonly zoom: number
}

function MapAndPanel({ graph, wholeGraph, query, zoom }: MapProps) {
  const shown = visiblePart(graph, query)
  const selected = resolveId(graph, query.get('node'))
  // The panel lists all traffic of a node, whatever the filter. Only stacks depend on the filter.
  const opened = resolveId(wholeGraph, selected)
  const source = wholeGraph.nodes.some(({ id }) => id === opened) ? wholeGraph : shown
  const node = source.nodes.find(({ id }) => id === opened)
  // The width includes the panel, so that opening the panel does not rearrange the map.
  const frame = useRef<HTMLDivElement>(null)
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(entry!.contentRect.width))
    observer.observe(frame.current!)
    return () => observer.disconnect()
  }, [])
  const link = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    // Return the keyboard focus to the node when its panel closes.
    if (selected === null) link.current?.focus()
    link.current = frame.current!.querySelector<HTMLElement>('.map-node[aria-current]')
    link.current?.scrollIntoView({ block: 'nearest', inline: 'nearest' })
  }, [selected, width > 0])
  useLayoutEffect(() => {
    // The top left corner of a large map can be empty.
    const start = link.current ?? frame.current!.querySelector('.map-node')
    start?.scrollIntoView({ block: 'nearest', inline: 'center' })
  }, [width > 0, query.get('focus'), query.get('q'), query.get('problems'), query.get('services')])
  useShortcuts({ Escape: closePanel })
  return (
    <div ref={frame} class={`split flow ${node === undefined ? '' : 'open'}`}>
      <div class="list map" role="region" aria-label="Topics and clients" tabIndex={0}>
        {shown.nodes.length === 0 ? (
          <p class="empty">
            {graph.nodes.length === 0
              ? 'Start a producer or a consumer, and it appears here with its topics.'
              : 'No topic or client matches the filter.'}
          </p>
        ) : width === 0 ? null : (
          <FlowMap graph={shown} selected={selected} width={width - MAP_MARGIN} zoom={zoom} />
        )}
      </div>
      {node === undefined ? null : <Panel key={node.id} node={node} graph={source} />}
    </div>
  )
}

function visiblePart(graph: Graph, query: URLSearchParams): Graph {
  const filter = {
    text: query.get('q') ?? '',
    onlyProblems: query.has('problems'),
    focus: resolveId(graph, query.get('focus')),
  }
  const showsAll = query.has('changelogs') || filter.text !== ''
  const hidden = showsAll ? new Set<string>() : changelogsOf(graph)
  if (filter.focus !== null) hidden.delete(filter.focus)
  const shown = filterGraph(withoutNodes(graph, hidden), filter)
  if (!query.has('services')) return stackTopics(shown)
  // A service's direct neighbours are topics, so it takes another step to reach other services.
  const isFiltered = filter.text !== '' || filter.onlyProblems
  const topics = shown.nodes.flatMap(({ kind, id }) => (kind === 'topic' ? id : []))
  const { nodes, edges } = isFiltered ? neighbourhood(graph, topics, 1) : shown
  return servicesOnly({ nodes: [...new Set([...shown.nodes, ...nodes])], edges })
}

function Panel({ node, graph }: { readonly node: MapNode; readonly graph: Graph }) {
  const heading = useRef<HTMLHeadingElement>(null)
  useLayoutEffect(() => heading.current!.focus(), [])
  return (
    <aside class="panel" aria-label="Details">
      <header>
        <h2 ref={heading} class="grow" tabIndex={-1}>
          <bdi>{node.name}</bdi>
        </h2>
        <button class="button plain icon" aria-label="Close the details" onClick={closePanel}>
          ✕
        </button>
      </header>
      <div class="panel-body flow-details">
        <div class="actions">
          <span class="faint grow">{summaryOf(node)}</span>
          {node.kind === 'topic' && node.topic.partitions > 0 ? (
            <a class="button small" href={pathTo('topics', node.name)}>
              Open topic
            </a>
          ) : null}
          {node.kind === 'client' && node.client.group !== null ? (
            <a class="button small" href={pathToGroup(node.client.group)}>
              Open group
            </a>
          ) : null}
          {node.kind === 'stack' ? null : (
            <a
              class="button small"
              title="Show only the nearest topics and clients"
              href={withQuery({ focus: node.id, node: null, q: null, problems: null })}
            >
              Focus
            </a>
          )}
        </div>
        <NodeDetails node={node} graph={graph} />
      </div>
    </aside>
  )
}

function closePanel(): void {
  updateQuery({ node: null })
}
