import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import {
  changelogsOf,
  componentsOf,
  flowOrder,
  filterGraph,
  type Graph,
  graphOf,
  resolveId,
  servicesOnly,
  stackTopics,
} from '../../../src/addons/console/page/flow/graph.ts'
import { layoutsOf, shapeOf } from '../../../src/addons/console/page/flow/layout.ts'
import { commitOf, deliveriesOf } from '../../../src/addons/console/page/flow/wording.ts'
import {
  flowClient,
  flowReport,
  hundredTopics,
  names,
  NO_READER,
  TYPO,
} from '../../support/flow-reports.ts'
import { sampleAt } from '../../support/sample-at.ts'

const shop = graphOf(
  flowReport(
    [
      flowClient('api', [], ['orders']),
      flowClient('audit', ['orders'], []),
      flowClient('billing', ['orders'], ['invoices']),
      flowClient('mail', ['invoices'], ['sent']),
    ],
    { sent: [TYPO], old: [NO_READER] },
  ),
)

function namesIn({ nodes }: Graph) {
  return nodes
    .map(({ name }) => name)
    .toSorted()
    .join(' ')
}

test.each([
  [{}, 'api audit billing invoices mail old orders sent'],
  [{ text: ' BILL' }, 'billing invoices orders'],
  [{ onlyProblems: true }, 'mail sent'],
  [{ focus: 'client:billing' }, 'api billing invoices mail orders'],
  [{ focus: 'client:gone' }, ''],
])('the filter %o keeps its matches and their neighbours', (filter, expected) => {
  expect(
    namesIn(filterGraph(shop, { text: '', onlyProblems: false, focus: null, ...filter })),
  ).toBe(expected)
})

test('splits the graph into connected components, largest first', () => {
  expect(componentsOf(shop).map(namesIn)).toEqual([
    'api audit billing invoices mail orders sent',
    'old',
  ])
})

test('omits the traffic of topics that the report does not list', () => {
  expect(graphOf({ ...flowReport([flowClient('a', ['t'], [])]), topics: [] }).edges).toEqual([])
})

test('stacks similar topics and adds up their traffic, but keeps a topic with a warning', () => {
  const problems = { 't-3': [{ ...NO_READER, severity: 'warning' as const }] }
  const graph = stackTopics(graphOf(flowReport([flowClient('sink', names('t', 10), [])], problems)))
  expect(namesIn(graph)).toBe('9 topics sink t-3')
  expect(graph.edges).toMatchObject([
    { records: 90, recordsPerSecond: 18, lag: 27 },
    { records: 10 },
  ])
})

test('hides only the changelogs that are healthy and private to their application', () => {
  const written = ['app-a-changelog', 'app-b-changelog', 'app-c-changelog', 'db-changelog']
  const clients = [flowClient('app', ['in'], written), flowClient('spy', ['app-b-changelog'], [])]
  const graph = graphOf(flowReport(clients, { 'app-c-changelog': [NO_READER] }))
  expect([...changelogsOf(graph)]).toEqual(['topic:app-a-changelog'])
})

test('numbers each node after its inputs, and numbers all nodes of a cycle', () => {
  const order = flowOrder(shop)
  for (const { from, to } of shop.edges) expect(order.get(from)).toBeLessThan(order.get(to)!)
  expect(flowOrder(graphOf(flowReport([flowClient('loop', ['t'], ['t'])]))).size).toBe(2)
})

test('needs a new layout for new connections, but not for new numbers', () => {
  expect(shapeOf(graphOf(hundredTopics(1)))).toBe(shapeOf(graphOf(hundredTopics(9000))))
  expect(shapeOf({ ...shop, edges: shop.edges.slice(1) })).not.toBe(shapeOf(shop))
})

test.each(sampleAt([1], [300, 1200]))(
  'lays out 100 topics with cycles without overlaps in %i pixels',
  (width) => {
    for (const part of componentsOf(stackTopics(graphOf(hundredTopics(1))))) {
      const { nodes, edges } = layoutsOf(part)(width)
      for (const { path } of edges.values()) assert.doesNotMatch(path, /NaN|^$/)
      for (const a of nodes.values()) {
        for (const b of nodes.values())
          assert.ok(a === b || Math.abs(a.x - b.x) > 156 || Math.abs(a.y - b.y) > 46)
      }
    }
  },
)

test('orders nodes from source to sink whatever their names, and downwards if narrow', () => {
  const clients = [flowClient('__proto__', [], ['x']), flowClient('x', ['x', 'a'], ['a'])]
  const layouts = layoutsOf(graphOf(flowReport(clients)))
  expect([...layouts(1200).nodes.keys()]).toEqual([
    'client:__proto__',
    'topic:x',
    'client:x',
    'topic:a',
  ])
  expect(layouts(1200).width).toBeGreaterThan(600)
  expect(layouts(300).width).toBeLessThan(300)
})

test.each([
  [{ deliveries: 0, isExact: false, isCommitted: null }, 'Unknown', 'Unknown'],
  [{ deliveries: 0, isExact: true, isCommitted: false }, 'No', 'No'],
  [{ deliveries: 1, isExact: true, isCommitted: true }, 'Once', 'Yes'],
  [
    { deliveries: 3, isExact: false, isCommitted: null, group: null },
    'At least 3 times',
    'No group',
  ],
])('tells unknown from no for the reader %o', (fields, received, committed) => {
  const reader = { id: 'g', name: 'g', group: 'g', committedOffset: null, ...fields }
  expect([deliveriesOf(reader), commitOf(reader)]).toEqual([received, committed])
})

test('draws the groups and producers of a service as one node', () => {
  const service = { id: 'service:1', name: 'billing' }
  const parts = [
    flowClient('main', ['orders'], []),
    flowClient('retry', ['orders', 'retries'], []),
    flowClient('producer-1', [], ['retries']),
  ]
  const graph = graphOf(flowReport(parts.map((part) => ({ ...part, service }))))
  expect(namesIn(graph)).toBe('billing orders retries')
  expect(graph.edges.map(({ records }) => records)).toEqual([10, 20, 10])
  expect(resolveId(graph, `client:${parts[2]!.id}`)).toBe('client:service:1')
  expect(servicesOnly(graph).edges).toEqual([])
})

test('connects services directly, and keeps a topic that has a warning', () => {
  const graph = servicesOnly(shop)
  const nameOf = (id) => graph.nodes.find((node) => node.id === id)!.name
  expect(namesIn(graph)).toBe('api audit billing mail sent')
  expect(
    graph.edges
      .map(({ from, to, topics = [] }) => `${nameOf(from)} ${topics}> ${nameOf(to)}`)
      .sort(),
  ).toEqual(['api orders> audit', 'api orders> billing', 'billing invoices> mail', 'mail > sent'])
})
