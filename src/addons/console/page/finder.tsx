// The quick search dialog (Ctrl+K), which jumps to a topic, group or page by part of its name,
// or searches the records of all topics.
import { useMemo, useState } from 'preact/hooks'
import { navigate, pathTo, pathToGroup, pathToSearch } from './routing.ts'
import { callApi } from './api-client.ts'
import { Dialog } from './components/dialog.tsx'
import { usePolled } from './hooks.ts'
import { traceIdOf } from './records/trace-id.ts'

interface Target {
  readonly kind: string
  readonly name: string
  readonly to: string
}

const MAX_RESULTS = 12

interface FinderProps {
  readonly places: readonly { readonly title: string; readonly path: string }[]
  readonly onClose: () => void
}

export function Finder({ places, onClose }: FinderProps) {
  const [text, setText] = useState('')
  const [at, setAt] = useState(0)
  const topics = usePolled('topics', 0, (signal) => callApi('topics', {}, signal))
  const groups = usePolled('groups', 0, (signal) => callApi('groups', {}, signal))
  const targets = useMemo(
    () => [
      ...places.map(({ title, path }): Target => {
        return { kind: 'page', name: title, to: pathTo(path) }
      }),
      ...(topics.response ?? []).map(({ name }): Target => {
        return { kind: 'topic', name, to: pathTo('topics', name) }
      }),
      ...(groups.response ?? []).map(({ group }): Target => {
        return { kind: 'group', name: group, to: pathToGroup(group) }
      }),
    ],
    [topics.response, groups.response],
  )
  const found = useMemo(() => resultsFor(targets, text.trim()), [targets, text])
  const open = (target: Target | undefined): void => {
    if (target === undefined) return
    onClose()
    navigate(target.to)
  }
  const press = (event: KeyboardEvent): void => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (event.key === 'Enter') open(found[at])
    if (by === undefined) return
    event.preventDefault()
    setAt((at + by + found.length) % Math.max(1, found.length))
  }
  return (
    <Dialog title="Find" onClose={onClose}>
      <input
        class="field"
        autofocus
        role="combobox"
        aria-expanded="true"
        aria-controls="found"
        aria-activedescendant={`found-${at}`}
        aria-label="Search topics, groups, pages and records"
        placeholder="Search topics, groups, pages and records"
        spellcheck={false}
        value={text}
        onInput={(event) => {
          setText(event.currentTarget.value)
          setAt(0)
        }}
        onKeyDown={press}
      />
      <ul class="found" id="found" role="listbox" aria-label="Results">
        {found.map((target, i) => (
          <li
            key={`${target.kind} ${target.name}`}
            id={`found-${i}`}
            role="option"
            aria-selected={i === at}
            onMouseMove={() => setAt(i)}
            onClick={() => open(target)}
          >
            <bdi>{target.name}</bdi>
            <span class="faint">{target.kind}</span>
          </li>
        ))}
      </ul>
    </Dialog>
  )
}

function resultsFor(targets: readonly Target[], text: string): readonly Target[] {
  const named = rankMatches(targets, text.toLowerCase())
  if (text === '') return named
  const name = `Search all topics for “${text}”`
  return [...named, { kind: 'records', name, to: pathToSearch(traceIdOf(text) ?? text) }]
}

/**
 * Ranks prefix matches first, then substring matches, then names that contain the characters in
 * order.
 */
function rankMatches(targets: readonly Target[], text: string): readonly Target[] {
  const ranked = targets.flatMap((target) => {
    const at = target.name.toLowerCase().indexOf(text)
    const rank = at === 0 ? 0 : at > 0 ? 1 : hasCharacters(target.name.toLowerCase(), text) ? 2 : 3
    return rank === 3 ? [] : [{ goal: target, rank }]
  })
  return ranked
    .toSorted((one, other) => one.rank - other.rank)
    .slice(0, MAX_RESULTS)
    .map(({ goal: target }) => target)
}

function hasCharacters(name: string, characters: string): boolean {
  let at = -1
  return characters.split('').every((letter) => (at = name.indexOf(letter, at + 1)) !== -1)
}
