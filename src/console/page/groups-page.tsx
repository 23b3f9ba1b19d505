// All groups, with their lag.
import { useEffect, useMemo, useState } from 'preact/hooks'
import { Term } from '../../page/term.tsx'
import type { GroupEntry, GroupFigures } from '../contract.ts'
import { ask } from './ask.ts'
import { Failure } from './dialog.tsx'
import { FilterField } from './filter-field.tsx'
import { count } from './format.ts'
import { GroupState } from './group-state.tsx'
import { usePolled } from './hooks.ts'
import { LagFigure } from './lag-figure.tsx'
import { MissingCoordinators } from './missing-coordinators.tsx'
import { Rows } from './rows.tsx'

const EVERY_MS = 3000

export function GroupsPage({ query }: { readonly query: URLSearchParams }) {
  const { answer, error } = usePolled('groups', EVERY_MS, (signal) => ask('groups', {}, signal))
  const [seen, setSeen] = useState<readonly [number, number]>([0, 40])
  const wanted = query.get('q') ?? ''
  const groups = useMemo(() => {
    const text = wanted.toLowerCase()
    return (answer ?? []).filter(({ group }) => group.toLowerCase().includes(text))
  }, [answer, wanted])
  const figures = useSeenFigures(groups.slice(...seen).map(({ group }) => group))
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
        head={<Heads />}
        row={(index) => {
          const group = groups[index]!
          return <GroupRow key={group.group} group={group} figures={figures.get(group.group)} />
        }}
      >
        {answer !== undefined && groups.length === 0 ? (
          <p class="empty">
            {wanted === ''
              ? 'No groups yet: a consumer with a group.id makes one.'
              : 'No group has this in its name.'}
          </p>
        ) : null}
      </Rows>
    </section>
  )
}

function Heads() {
  return (
    <>
      <span role="columnheader">
        <Term name="consumer group">Group</Term>
      </span>
      <span role="columnheader">State</span>
      <span role="columnheader" class="number">
        Members
      </span>
      <span role="columnheader" class="number">
        <Term name="lag">Lag</Term>
      </span>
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
        <a class="cover" href={`/groups?group=${encodeURIComponent(group)}`}>
          <bdi>{group}</bdi>
        </a>
        {type === 'classic' ? null : <span class="badge">{type}</span>}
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

function useSeenFigures(names: readonly string[]): ReadonlyMap<string, GroupFigures> {
  const [figures, setFigures] = useState<ReadonlyMap<string, GroupFigures>>(new Map())
  const key = names.join('\n')
  const { answer } = usePolled(key, EVERY_MS, (signal) => {
    return names.length === 0 ? Promise.resolve([]) : ask('groupFigures', { groups: names }, signal)
  })
  useEffect(() => {
    if (answer === undefined) return
    setFigures(
      (before) => new Map([...before, ...answer.map((each) => [each.group, each] as const)]),
    )
  }, [answer])
  return figures
}
