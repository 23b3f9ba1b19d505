// Shows why a record is a dead letter, and sends dead letters back after a confirmation.
import { useEffect, useRef, useState } from 'preact/hooks'
import type { FullRecord, RecordLocation, RecordRow } from '../../contract.ts'
import { type DeadLetter, deadLetterOf, MAX_SENT_BACK } from '../../dead-letter.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { Dialog, Form, useAction } from '../components/dialog.tsx'
import { count, plural } from '../format.ts'
import { pathTo } from '../routing.ts'

type DeadLetterRef = Omit<RecordLocation, 'topic'> & { readonly to: string }

/** A live list renders the same rows many times. */
const deadLettersByRow = new WeakMap<RecordRow, DeadLetter | undefined>()

/** The texts may be truncated, and the partition may be missing. */
export function deadLetterInRow(row: RecordRow): DeadLetter | undefined {
  if (row.headers.length > 0 && !deadLettersByRow.has(row)) {
    deadLettersByRow.set(
      row,
      deadLetterOf(row.headers.map(({ name, value }) => [name, value?.isBinary ? null : value])),
    )
  }
  return deadLettersByRow.get(row)
}

export function DeadLetterCause({
  topic,
  record,
}: {
  readonly topic: string
  readonly record: FullRecord
}) {
  const letter = deadLetterOf(record.headers)
  if (letter === undefined) return null
  const { exception = 'Dead letter', message, stackTrace, origin } = letter
  const { partition, offset, fingerprint } = record
  return (
    <section class="dead-letter" aria-label="Failure">
      <h3>
        <bdi>{exception}</bdi>
      </h3>
      {message === undefined ? null : (
        <p>
          <bdi>{message}</bdi>
        </p>
      )}
      {stackTrace === undefined ? null : (
        <details>
          <summary>Stack trace</summary>
          <pre class="mono" tabIndex={0}>
            {stackTrace}
          </pre>
        </details>
      )}
      {origin === undefined ? null : (
        <SendBack
          topic={topic}
          letters={[{ partition, offset, fingerprint, to: origin.topic }]}
          label={`Send back to ${origin.topic}`}
        />
      )}
    </section>
  )
}

/** Offers the dead letters that the list has loaded, so a search selects among them. */
export function SendBackListed({
  topic,
  rows,
}: {
  readonly topic: string
  readonly rows: readonly RecordRow[]
}) {
  const deadLetters = rows.flatMap((row) => {
    const { partition, offset, fingerprint, transaction = 'committed' } = row
    const to = deadLetterInRow(row)?.origin?.topic
    return to === undefined || transaction !== 'committed'
      ? []
      : { partition, offset, fingerprint, to }
  })
  return (
    <SendBack
      topic={topic}
      letters={deadLetters}
      label={`Send back ${count(deadLetters.length)} listed`}
    />
  )
}

interface Props {
  readonly topic: string
  readonly letters: readonly DeadLetterRef[]
}

function SendBack({ topic, letters: deadLetters, label }: Props & { readonly label: string }) {
  // Records that arrive while the dialog is open are not added to it.
  const [chosen, setChosen] = useState<readonly DeadLetterRef[]>()
  const canChange = useCanChange()
  return (
    <>
      {canChange && deadLetters.length > 0 ? (
        <button
          class="button"
          onClick={() => setChosen(deadLetters.toSorted((a, b) => a.offset - b.offset))}
        >
          {label}
        </button>
      ) : null}
      {chosen === undefined ? null : (
        <SendBackDialog topic={topic} letters={chosen} onClose={() => setChosen(undefined)} />
      )}
    </>
  )
}

function SendBackDialog({
  topic,
  letters: deadLetters,
  onClose,
}: Props & { readonly onClose: () => void }) {
  // After a failure, another attempt sends only the records that were not acknowledged.
  const [left, setLeft] = useState(deadLetters)
  const isOpen = useRef(true)
  useEffect(() => () => void (isOpen.current = false), [])
  const action = useAction(async () => {
    for (let rest = left; rest.length > 0 && isOpen.current;) {
      const { to } = rest[0]!
      const records = rest.filter((one) => one.to === to).slice(0, MAX_SENT_BACK)
      const { left: failed, failure } = await callApi('sendBack', { topic, to, records })
      const sent = new Set(records.filter((_, i) => !failed.includes(i)))
      setLeft((rest = rest.filter((one) => !sent.has(one))))
      if (failure === null) continue
      const unsure = ` ${plural(failure.unsure, 'more record')} may have been written.`
      throw new Error(failure.error + (failure.unsure > 0 ? unsure : ''))
    }
  })
  const sentCount = deadLetters.length - left.length
  return (
    <Dialog title="Send back dead letters" onClose={onClose}>
      <ul>
        {Array.from(new Set(deadLetters.map(({ to }) => to)), (to) => (
          <li key={to}>
            {plural(deadLetters.filter((one) => one.to === to).length, 'record')} to{' '}
            <a href={pathTo('topics', to)}>
              <bdi>{to}</bdi>
            </a>
          </li>
        ))}
      </ul>
      {sentCount === 0 ? null : (
        <p role="status">
          Sent {count(sentCount)} of {plural(deadLetters.length, 'record')}.
        </p>
      )}
      {left.length === 0 ? null : (
        <Form
          action={action}
          title={`Send ${plural(left.length, 'record')}`}
          isReady
          onClose={onClose}
        >
          <p>
            Every group that reads there receives them again. They also stay in <bdi>{topic}</bdi>,
            and the console does not remember which were sent back before.
          </p>
        </Form>
      )}
    </Dialog>
  )
}
