// The Groups page, which lists all groups with their lag.
import { useMemo, useState } from 'preact/hooks'
import { Term } from '../../ui/term.tsx'
import type { GroupEntry, GroupFigures } from '../contract.ts'
import { pathToGroup } from './address.ts'
import { ask } from './ask.ts'
import { Failure } from './dialog.tsx'
import { FilterField } from './filter-field.tsx'
import { count } from './format.ts'
import { GroupState } from './group-state.tsx'
import { usePolled } from './hooks.ts'
import { HeldBadge, LagFigure } from './lag-figure.tsx'
import { MissingCoordinators } from './missing-coordinators.tsx'
import { Rows } from './rows.tsx'
import { type Order, orderIn, SortHead } from './sort-head.tsx'

const EVERY_MS = 3000
/** The number of groups per request. */
const PORTION = 500
const SORTS = ['members', 'lag'] as const

type Sort = (typeof SORTS)[number]

export function GroupsPage({ query }: { readonly query: URLSearchParams }) {
  const { answer, error } = usePolled('groups', EVERY_MS, (signal) => ask('groups', {}, signal))
  const [seen, setSeen] = useState<readonly [number, number]>([0, 40])
  const wanted = query.get('q') ?? ''
  const order = orderIn(query, SORTS)
  const fitting = useMemo(() => {
    const text = wanted.toLowerCase()
    const found = (answer ?? []).filter(({ group }) => group.toLowerCase().includes(text))
    return order.sort === 'name' && !order.isUp ? found.toReversed() : found
  }, [answer, wanted, order.sort, order.isUp])
  // Sorting by member count or lag needs the statistics of all groups, not only of the visible
  // ones.
  const asked = order.sort === 'name' ? fitting.slice(...seen) : fitting
  const figures = useFigures(asked.map(({ group }) => group))
  const groups = useMemo(() => sorted(fitting, figures, order), [fitting, figures])
  return (
    <section class="page">
      <header class="bar">
        <h1>Groups</h1>
        <span class="faint">{answer === undefined ? '' : count(groups.length)}</span>
        <FilterField query={query} by="name" />
      </header>
      <Failure error={error} />
      <MissingCoordinators of="groups" />
      <Rows
        label="Groups"
        kind="groups"
        count={groups.length}
        onSeen={(first, last) => setSeen([first, last])}
        head={<Heads {...order} />}
        row={(index) => {
          const group = groups[index]!
          return <GroupRow key={group.group} group={group} figures={figures.get(group.group)} />
        }}
      >
        {answer !== undefined && groups.length === 0 ? (
          <p class="empty">
            {wanted === ''
              ? 'No groups yet. A group is created when a consumer with a group.id subscribes ' +
                'to a topic.'
              : 'No groups match the filter.'}
          </p>
        ) : null}
      </Rows>
    </section>
  )
}

/** Sorts the groups. Groups with an unknown value come last. */
function sorted(
  groups: readonly GroupEntry[],
  figures: ReadonlyMap<string, GroupFigures>,
  { sort, isUp }: Order<Sort>,
): readonly GroupEntry[] {
  if (sort === 'name') return groups
  const rankOf = ({ group }: GroupEntry): number => {
    const figure = figures.get(group)?.[sort] ?? null
    return figure === null ? Number.MAX_VALUE : isUp ? figure : -figure
  }
  return groups.toSorted((one, other) => rankOf(one) - rankOf(other))
}

function Heads(order: Order<Sort>) {
  return (
    <>
      <SortHead name="name" order={order}>
        <Term name="consumer group">Group</Term>
      </SortHead>
      <span role="columnheader">State</span>
      <SortHead name="members" order={order}>
        Members
      </SortHead>
      <SortHead name="lag" order={order}>
        <Term name="lag">Lag</Term>
      </SortHead>
      <span role="columnheader">Topics</span>
    </>
  )
}

interface GroupRowProps {
  readonly group: GroupEntry
  readonly figures: GroupFigures | undefined
}

function GroupRow({ group: { group, state, type }, figures }: GroupRowProps) {
  const { members, topics } = figures ?? { members: null, topics: [] }
  return (
    <div class="row" role="row">
      <span role="cell" class="name" title={group}>
        <a class="cover" href={pathToGroup(group)}>
          <bdi>{group}</bdi>
        </a>
        {type === 'classic' ? null : <span class="badge">{type}</span>}
        <HeldBadge of={figures} />
      </span>
      <span role="cell">
        <GroupState state={state} />
      </span>
      <span role="cell" class="number">
        {members ?? ''}
      </span>
      <span role="cell" class="number">
        {figures === undefined ? '' : <LagFigure of={figures} />}
      </span>
      <span role="cell" class="faint name" title={topics.join(', ')}>
        {topics.join(', ')}
      </span>
    </div>
  )
}

function useFigures(names: readonly string[]): ReadonlyMap<string, GroupFigures> {
  const [figures, setFigures] = useState<ReadonlyMap<string, GroupFigures>>(new Map())
  const key = names.join('\n')
  usePolled(key, EVERY_MS, async (signal) => {
    for (let at = 0; at < names.length; at += PORTION) {
      const found = await ask('groupFigures', { groups: names.slice(at, at + PORTION) }, signal)
      setFigures(
        (before) => new Map([...before, ...found.map((each) => [each.group, each] as const)]),
      )
    }
  })
  return figures
}
