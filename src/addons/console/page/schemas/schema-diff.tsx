// Shows the difference between two versions of a subject, from the older to the newer one.
//
// The comparison ignores indentation, metadata and rules.
import { useMemo, useState } from 'preact/hooks'
import type { VersionInfo } from '../../contract.ts'
import { plural } from '../format.ts'
import { type DiffLine, diffLines, type DiffSection, foldUnchanged } from './line-diff.ts'

export function SchemaDiff({ one, other }: Readonly<Record<'one' | 'other', VersionInfo>>) {
  const [from, to] = one.version < other.version ? [one, other] : [other, one]
  const lines = useMemo(() => diffLines(from.text, to.text), [from, to])
  const before = referencesOf(from)
  const after = referencesOf(to)
  const references = diffLines(before, after).filter(({ text }) => text !== '')
  const [added, removed] = (['added', 'removed'] as const).map((kind) => {
    return lines.filter((line) => line.kind === kind).length
  })
  return (
    <>
      <header>
        <h2>
          Changes from version {from.version} to {to.version}
        </h2>
        <span class="faint">
          {added === 0 && removed === 0
            ? 'The schema text is the same.'
            : `${plural(added!, 'line')} added, ${removed} removed`}
        </span>
      </header>
      <div class="schema-text mono">
        {foldUnchanged(lines).map((section, i) => (
          <Section key={`${from.version} ${to.version} ${i}`} {...section} />
        ))}
      </div>
      {before === after ? null : (
        <>
          <h2>Changed references</h2>
          <div class="schema-text mono">{references.map(Line)}</div>
        </>
      )}
    </>
  )
}

function referencesOf({ references }: VersionInfo): string {
  const lines = references.map(({ name, subject, version }) => {
    return `${name}: ${subject}, version ${version}`
  })
  return lines.toSorted().join('\n')
}

function Section({ isFolded, lines }: DiffSection) {
  const [isOpen, setIsOpen] = useState(false)
  if (!isFolded || isOpen) return <>{lines.map(Line)}</>
  return (
    <button class="button plain unfold" onClick={() => setIsOpen(true)}>
      Show {plural(lines.length, 'unchanged line')}
    </button>
  )
}

function Line({ kind, text }: DiffLine, index: number) {
  const Tag = ({ same: 'div', added: 'ins', removed: 'del' } as const)[kind]
  return (
    <Tag key={index} class="diff-line">
      {text}
    </Tag>
  )
}
