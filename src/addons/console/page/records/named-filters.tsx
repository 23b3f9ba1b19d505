// Saved searches, which are stored per topic in localStorage.
import { useState } from 'preact/hooks'
import { currentRoute, updateQuery, type Changes } from '../routing.ts'
import { Dialog, Form, useAction } from '../components/dialog.tsx'
import { TextField } from '../components/fields.tsx'
import { useLocalState } from '../hooks.ts'
import { Menu } from '../components/menu.tsx'

/** The query parameters that a saved filter stores. */
const PARTS = ['q', 'as', 'partition'] as const

interface NamedFilter {
  readonly name: string
  readonly query: Changes
}

export function NamedFilters({ topic }: { readonly topic: string }) {
  const [filters, keep] = useLocalState<readonly NamedFilter[]>(`filters ${topic}`, [])
  const [isNaming, setIsNaming] = useState(false)
  const { query } = currentRoute()
  const now: Changes = Object.fromEntries(PARTS.map((part) => [part, query.get(part)]))
  const shown = filters.find((each) => PARTS.every((part) => each.query[part] === now[part]))
  const without = (name: string) => filters.filter((each) => each.name !== name)
  const items = filters.map(({ name, query: own }) => {
    return [name, () => updateQuery({ ...own, record: null })] as const
  })
  if (shown !== undefined) items.push([`Delete “${shown.name}”`, () => keep(without(shown.name))])
  else if (now['q'] !== null) items.push(['Save this search…', () => setIsNaming(true)])
  if (items.length === 0) return null
  const add = (name: string): void => {
    const all = [...without(name), { name, query: now }]
    keep(all.toSorted((one, other) => one.name.localeCompare(other.name)))
  }
  return (
    <>
      <Menu label="Saved filters" title={shown?.name ?? 'Filters'} items={items} />
      {isNaming ? (
        <NameDialog
          search={now['q'] ?? ''}
          taken={filters.map(({ name }) => name)}
          add={add}
          onClose={() => setIsNaming(false)}
        />
      ) : null}
    </>
  )
}

interface NameProps {
  readonly search: string
  readonly taken: readonly string[]
  readonly add: (name: string) => void
  readonly onClose: () => void
}

function NameDialog({ search, taken, add, onClose }: NameProps) {
  const [typed, setTyped] = useState('')
  const name = typed.trim()
  const action = useAction(() => {
    add(name)
    onClose()
    return Promise.resolve()
  })
  const title = taken.includes(name) ? 'Replace' : 'Save'
  return (
    <Dialog title="Save this search" onClose={onClose}>
      <Form action={action} title={title} isReady={name !== ''} onClose={onClose}>
        <p class="notice mono">{search}</p>
        <TextField label="Name" value={typed} set={setTyped} offers={taken} isFirst />
        <p class="faint">The filter is saved in this browser, for this topic only.</p>
      </Form>
    </Dialog>
  )
}
