// The producer's form, and the status of its latest records.
import { createContext } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { shortened } from '../../../../base/printable.ts'
import type { Action } from '../acts.ts'
import { PRODUCER } from '../cluster-facts.ts'
import { retriesOf, writeStatusOf } from '../comparison.ts'
import { t, translated } from '../language.ts'
import { suggestedValue } from '../near-miss.ts'
import type { View, WriteRow } from '../tables.ts'
import { AS_TYPED, Choice } from './choice.tsx'
import { useKeyColour } from './colours.ts'
import { StepInstructions } from './consumer-form.tsx'
import { topicsOf } from './topics.ts'
import { Shown, useConcepts } from './shown.tsx'

const MAX_WRITES = 5
const MAX_TEXT_LENGTH = 24
const EXAMPLES = ['coffee', 'tea', 'cake', 'juice', 'soup', 'bread', 'apple', 'rice']

type Write = Extract<Action, { readonly do: 'write' }>

const EMPTY = { key: '', value: '', acks: 'all', topic: '', transaction: '', deletes: false }
type Draft = typeof EMPTY

/** The `check:` lines of the current step. */
export const StepChecks = createContext<readonly string[] | undefined>(undefined)

interface WriterProps {
  readonly view: View
  readonly act: (act: Action) => void
}

export function Writer({ view, act }: WriterProps) {
  const concepts = useConcepts()
  const [typed, setDraft] = useState(EMPTY)
  // A hidden field has no effect, even if it was changed while everything was shown.
  const draft = { ...typed }
  if (!concepts.has('keys')) draft.key = EMPTY.key
  if (!concepts.has('acks')) draft.acks = EMPTY.acks
  if (!concepts.has('settings')) draft.deletes = EMPTY.deletes
  const change = (what: Partial<Draft>): void => setDraft((now) => ({ ...now, ...what }))
  const ownWrites = useShownAcks(view, (acks) => change({ acks }))
  const does = useContext(StepInstructions) ?? []
  const checks = useContext(StepChecks)
  const example =
    suggestedValue(does, view, checks) ?? EXAMPLES[view.writes.size % EXAMPLES.length]!
  const topics = topicsOf(view)
  const transactions = openTransactions(view)
  const write = (event: Event): void => {
    event.preventDefault()
    // A trailing space is invisible, but would stop the key or value from matching a lesson's
    // check.
    const key = draft.key.trim()
    const value = draft.value.trim() || example
    ownWrites.current++
    act(writeOf({ ...draft, key, value }, topics, transactions))
    change({ value: '', deletes: false })
  }
  return (
    <form class="client producer" onSubmit={write}>
      <h2>
        {t`Producer`} <span class="place" data-place={PRODUCER} />
      </h2>
      <div class="write">
        <input
          class="field"
          name="value"
          {...AS_TYPED}
          maxLength={1000}
          aria-label={t`Record value`}
          placeholder={example}
          value={draft.value}
          disabled={draft.deletes && draft.key.trim() !== ''}
          onInput={({ currentTarget }) => change({ value: currentTarget.value })}
        />
        <button
          type="submit"
          class="button main"
          data-act="write"
          data-series
          disabled={topics.length === 0}
        >
          {t`Write`}
        </button>
      </div>
      <Options {...{ draft, change, topics, transactions }} />
      {draft.key.trim() !== '' && concepts.has('settings') && (
        <label class="box">
          <input
            type="checkbox"
            name="deletes"
            checked={draft.deletes}
            onChange={() => change({ deletes: !draft.deletes })}
          />{' '}
          {t`delete this key`}
        </label>
      )}
      <Writes view={view} />
    </form>
  )
}

/**
 * Calls `show` with the acks of each new write that did not come from the form, such as those of
 * *Show me*. Returns the number of the form's own writes that the view does not have yet.
 */
function useShownAcks({ writes }: View, show: (acks: string) => void) {
  const ownWrites = useRef(0)
  const seen = useRef(0)
  useEffect(() => {
    const added = writes.size - seen.current
    if (added <= 0) return
    seen.current = writes.size
    if (added > ownWrites.current) show([...writes.values()].at(-1)!.acks)
    ownWrites.current = Math.max(0, ownWrites.current - added)
  }, [writes.size])
  return ownWrites
}

interface OptionsProps {
  readonly draft: Draft
  readonly change: (what: Partial<Draft>) => void
  readonly topics: readonly string[]
  readonly transactions: readonly string[]
}

/** Renders the write options. Fields with only one possible choice are omitted. */
function Options({ draft, change, topics, transactions }: OptionsProps) {
  return (
    <div class="options">
      <Shown with="keys">
        <label>
          {t`key`}
          <input
            class="field"
            name="key"
            {...AS_TYPED}
            maxLength={1000}
            placeholder={t`none`}
            value={draft.key}
            onInput={({ currentTarget }) => change({ key: currentTarget.value })}
          />
        </label>
      </Shown>
      <Shown with="acks">
        <Choice
          label="acks"
          name="acks"
          value={draft.acks}
          choose={(acks) => change({ acks, transaction: '' })}
        >
          {[
            ['all', 'all'],
            ['1', t`1 (leader)`],
            ['0', t`0 (none)`],
          ]}
        </Choice>
      </Shown>
      {topics.length > 1 && (
        <Choice
          label={t`to`}
          name="topic"
          value={draft.topic || topics[0]!}
          choose={(topic) => change({ topic })}
        >
          {topics.map((name) => [name, name])}
        </Choice>
      )}
      {transactions.length > 0 && (
        <Choice
          label={t`in`}
          name="transaction"
          value={draft.transaction}
          choose={(transaction) => change({ transaction })}
        >
          {[['', t`no transaction`], ...transactions.map((name) => [name, name])]}
        </Choice>
      )}
    </div>
  )
}

function openTransactions(view: View): string[] {
  return [...view.clients.values()].flatMap(({ name, state }) => (state === 'open' ? [name] : []))
}

function writeOf(
  { key: typed, topic, transaction, acks, deletes, value }: Draft,
  topics: readonly string[],
  transactions: readonly string[],
): Write {
  const key = typed === '' ? null : typed
  return {
    do: 'write',
    topic: topics.includes(topic) ? topic : topics[0]!,
    key,
    value: deletes && key !== null ? null : value,
    acks: acks as Write['acks'],
    idempotent: acks === 'all',
    ...(transactions.includes(transaction) ? { transaction } : {}),
  }
}

function Writes({ view }: { readonly view: View }) {
  const writes = [...view.writes].slice(-MAX_WRITES)
  return (
    <ol class="writes">
      {writes.length === 0 && <li>{t`No records written yet.`}</li>}
      {writes.map(([id, write]) => (
        <Written key={id} write={write} view={view} />
      ))}
    </ol>
  )
}

const SIGNS = { good: '✓', bad: '✕', plain: '…' }
const short = (text: string): string => shortened(text, MAX_TEXT_LENGTH, '…')

function Written({ write, view }: { readonly write: WriteRow; readonly view: View }) {
  const { text, tone } = writeStatusOf(write, view)
  return (
    <li class={tone} title={write.error === null ? undefined : translated(write.error)}>
      <span aria-hidden="true">{SIGNS[tone]}</span>{' '}
      <b style={{ '--colour': useKeyColour(write.key) }}>{short(write.value ?? t`tombstone`)}</b>{' '}
      {write.key !== null && `(${short(write.key)}) `}
      {text}
      {retriesOf(write, view)}
    </li>
  )
}
