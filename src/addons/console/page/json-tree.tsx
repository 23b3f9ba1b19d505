// A collapsible JSON tree. Long lists are rendered incrementally, so that even a 10 MB value opens
// quickly.
import { useState } from 'preact/hooks'
import { textOfExact } from '../../../../base/exact-json.ts'
import { count } from './format.ts'

interface TreeProps {
  readonly value: unknown
  /** The value's path in search expression syntax, such as value.items[2]. */
  readonly path: string
  /** Starts a search for records that have the same value at the same path. */
  readonly onFind?: (path: string, value: unknown) => void
}

interface NodeProps extends TreeProps {
  readonly name: string | undefined
  readonly depth: number
  readonly isLast: boolean
}

const CHUNK_SIZE = 100
const OPEN_DEPTH = 3
const MAX_OPEN_ENTRIES = 50
const MAX_TEXT_LENGTH = 2000

export function JsonTree(props: TreeProps) {
  return (
    <div class="json mono">
      <Node {...props} name={undefined} depth={0} isLast />
    </div>
  )
}

function Node(props: NodeProps) {
  const { value, name } = props
  if (typeof value === 'object' && value !== null) return <Folding {...props} value={value} />
  return (
    <div class="json-line">
      <Name name={name} />
      <Leaf {...props} />
    </div>
  )
}

function Name({ name }: { readonly name: string | undefined }) {
  if (name === undefined) return null
  return (
    <>
      <span class="json-name">{JSON.stringify(name)}</span>
      {': '}
    </>
  )
}

const KINDS: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'number',
  bigint: 'number',
}

function Leaf({ value, path, isLast, onFind }: NodeProps) {
  const [isWhole, setIsWhole] = useState(false)
  const text = textOfExact(value)!
  const kind = KINDS[typeof value] ?? 'word'
  const isCut = text.length > MAX_TEXT_LENGTH && !isWhole
  return (
    <>
      <span class={`json-${kind}`}>{isCut ? text.slice(0, MAX_TEXT_LENGTH) : text}</span>
      {isCut ? (
        <button class="json-more" onClick={() => setIsWhole(true)}>
          … {count(text.length - MAX_TEXT_LENGTH)} more characters
        </button>
      ) : null}
      {isLast ? '' : ','}
      {onFind === undefined || text.length > MAX_TEXT_LENGTH ? null : (
        <button
          class="json-find"
          title="Find records with the same value in this field"
          aria-label={`Find records with the same value in ${path}`}
          onClick={() => onFind(path, value)}
        >
          find
        </button>
      )}
    </>
  )
}

function Folding({ value, name, path, depth, isLast, onFind }: NodeProps & { value: object }) {
  const isList = Array.isArray(value)
  const entries = Object.entries(value)
  const [isOpen, setIsOpen] = useState(depth < OPEN_DEPTH && entries.length <= MAX_OPEN_ENTRIES)
  const [max, setMax] = useState(CHUNK_SIZE)
  const [open, close] = isList ? '[]' : '{}'
  const comma = isLast ? '' : ','
  if (entries.length === 0) {
    return (
      <div class="json-line">
        <Name name={name} />
        {open}
        {close}
        {comma}
      </div>
    )
  }
  const summary = isList ? `${count(entries.length)} items` : `${count(entries.length)} fields`
  return (
    <div>
      <div class="json-line">
        <button
          class="json-fold"
          aria-expanded={isOpen}
          aria-label={`${isOpen ? 'Collapse' : 'Expand'} ${name ?? 'the value'}`}
          onClick={() => setIsOpen(!isOpen)}
        >
          {isOpen ? '▾' : '▸'}
        </button>
        <Name name={name} />
        {open}
        {isOpen ? null : (
          <>
            <button class="json-more" tabIndex={-1} onClick={() => setIsOpen(true)}>
              {summary}
            </button>
            {close}
            {comma}
          </>
        )}
      </div>
      {isOpen ? (
        <>
          <div class="json-inner">
            {entries.slice(0, max).map(([key, each], i) => (
              <Node
                key={key}
                name={isList ? undefined : key}
                value={each}
                path={`${path}${isList ? `[${key}]` : fieldText(key)}`}
                depth={depth + 1}
                isLast={i === entries.length - 1}
                {...(onFind === undefined ? {} : { onFind })}
              />
            ))}
            {entries.length > max ? (
              <button class="json-more" onClick={() => setMax(max + 10 * CHUNK_SIZE)}>
                {count(entries.length - max)} more
              </button>
            ) : null}
          </div>
          <div class="json-line">
            {close}
            {comma}
          </div>
        </>
      ) : null}
    </div>
  )
}

function fieldText(name: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`
}
