// The table of the console's top-level pages, used for navigation and routing. To add a page, add
// an entry here.
import type { ComponentChildren } from 'preact'
import { AccessPage } from './access/access-page.tsx'
import type { Route } from './routing.ts'
import { ClientsPage } from './clients/clients-page.tsx'
import { FlowPage } from './flow/flow-page.tsx'
import { GroupPage } from './groups/group-page.tsx'
import { GroupsPage } from './groups/groups-page.tsx'
import { NodePage, NodesPage } from './nodes/nodes-page.tsx'
import { OverviewPage } from './overview/overview-page.tsx'
import { SchemasPage } from './schemas/schemas-page.tsx'
import { SearchPage } from './records/search-page.tsx'
import { SubjectPage } from './schemas/subject-page.tsx'
import { TimelinePage } from './timeline/timeline-page.tsx'
import { TopicPage } from './topics/topic-page.tsx'
import { TopicsPage } from './topics/topics-page.tsx'
import { TransactionsPage } from './transactions/transactions-page.tsx'

export interface View {
  /** The first segment of the URL path, after the /clusters/NAME prefix if there is one. */
  readonly path: string
  readonly title: string
  /** The second key of the page's shortcut. For example, `g t` opens the Topics page. */
  readonly key: string
  readonly show: (address: Route) => ComponentChildren
}

export const VIEWS: readonly View[] = [
  { path: 'overview', title: 'Overview', key: 'o', show: () => <OverviewPage /> },
  { path: 'flow', title: 'Map', key: 'm', show: ({ query }) => <FlowPage query={query} /> },
  {
    path: 'timeline',
    title: 'Timeline',
    key: 'i',
    show: () => <TimelinePage />,
  },
  {
    path: 'topics',
    title: 'Topics',
    key: 't',
    show: ({ words, query }) =>
      words[1] === undefined ? (
        <TopicsPage query={query} />
      ) : (
        <TopicPage key={words[1]} topic={words[1]} tab={words[2] ?? 'records'} query={query} />
      ),
  },
  { path: 'search', title: 'Search', key: 'f', show: ({ query }) => <SearchPage query={query} /> },
  {
    path: 'groups',
    title: 'Groups',
    key: 'g',
    show: ({ query }) => {
      const group = query.get('group')
      return group === null ? <GroupsPage query={query} /> : <GroupPage key={group} group={group} />
    },
  },
  {
    path: 'schemas',
    title: 'Schemas',
    key: 's',
    show: ({ query }) => {
      const subject = query.get('subject')
      if (subject === null) return <SchemasPage query={query} />
      return <SubjectPage key={subject} subject={subject} query={query} />
    },
  },
  {
    path: 'clients',
    title: 'Clients',
    key: 'c',
    show: ({ query }) => <ClientsPage query={query} />,
  },
  { path: 'transactions', title: 'Transactions', key: 'x', show: () => <TransactionsPage /> },
  {
    path: 'access',
    title: 'Access',
    key: 'a',
    show: ({ words, query }) => <AccessPage tab={words[1]} query={query} />,
  },
  {
    path: 'nodes',
    title: 'Nodes',
    key: 'n',
    show: ({ words, query }) =>
      words[1] === undefined ? (
        <NodesPage />
      ) : (
        <NodePage key={words[1]} node={Number(words[1])} query={query} />
      ),
  },
]

/** The page for `/` and for unknown paths. */
const DEFAULT_VIEW = VIEWS.find(({ path }) => path === 'topics')!

/** Returns the page for the first segment of a path. A title works too, as in /map. */
export function viewAt(segment: string | undefined): View {
  const isNamed = ({ path, title }: View): boolean =>
    segment === path || segment === title.toLowerCase()
  return VIEWS.find(isNamed) ?? DEFAULT_VIEW
}
