// Shows why a record is a dead letter, and sends dead letters back after a confirmation.
import { useState } from 'preact/hooks'
import { OBSTACLES } from '../../../dead-letters/headers.ts'
import type { SendBackCounts } from '../../../dead-letters/results.ts'
import type { DeadLetterRef, FullRecord, RecordRow } from '../../contract.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { Dialog, Form, useAction } from '../components/dialog.tsx'
import { count, plural } from '../format.ts'
import { pathTo } from '../routing.ts'
import { deadLetterInRow, deadLetterOf } from './dead-letter-of.ts'
import { useResendChoice } from './resend-choice.tsx'

interface CauseProps {
  readonly topic: string
  readonly record: FullRecord
  /** Opens the record for editing, with this target topic. */
  readonly onEdit: ((to: string) => void) | undefined
}

export function DeadLetterCause({ topic, record, onEdit }: CauseProps) {
  const canChange = useCanChange()
  const { failure, origin, obstacle } = deadLetterOf(record)
  if ((failure ?? origin) === undefined) return null
  const { exception = 'Dead letter', message } = failure ?? {}
  const stackTrace = failure?.stackTrace()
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
      {obstacle === undefined ? null : (
        <p class="faint">This dead letter cannot be sent back. It {OBSTACLES[obstacle]}.</p>
      )}
      {origin === undefined || !canChange ? null : (
        <div class="related">
          <SendBack
            topic={topic}
            letters={[{ partition, offset, fingerprint, to: origin.topic }]}
            label={`Send back to ${origin.topic}`}
          />
          {onEdit === undefined ? null : (
            <button class="button" onClick={() => onEdit(origin.topic)}>
              Edit and send back
            </button>
          )}
        </div>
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
    const to = deadLetterInRow(row).origin?.topic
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
        <button class="button" onClick={() => setChosen(deadLetters)}>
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
  letters: records,
  onClose,
}: Props & { readonly onClose: () => void }) {
  const choice = useResendChoice(topic, records)
  const [result, setResult] = useState<SendBackCounts>()
  const action = useAction(async () => {
    const { resend } = choice
    setResult(await callApi('sendBack', { topic, records, resend }).finally(() => choice.refresh()))
  })
  const targets = Array.from(
    Map.groupBy(records, ({ to }) => to),
    ([to, { length }]) => ({ topic: to, count: length }),
  )
  return (
    <Dialog title="Send back dead letters" onClose={onClose}>
      {result === undefined ? (
        <Form
          action={action}
          title={action.isBusy ? 'Sending…' : `Send ${plural(choice.count, 'record')}`}
          isReady={choice.count > 0}
          onClose={onClose}
        >
          <ul>
            {targets.map((one) => (
              <li key={one.topic}>
                {plural(one.count, 'record')} from <TopicLink topic={one.topic} />
              </li>
            ))}
          </ul>
          <p>
            Every group that reads there receives them again. They also stay in <bdi>{topic}</bdi>.
          </p>
          {choice.fields}
        </Form>
      ) : (
        <SentBack result={result} />
      )}
    </Dialog>
  )
}

export function SentBack({ result: { targets } }: { readonly result: SendBackCounts }) {
  return (
    <div class="notice" role="status">
      {targets.length === 0 ? 'Nothing was sent, because another run has come first.' : null}
      {targets.map((one) => (
        <div key={one.topic}>
          Sent {plural(one.count, 'record')} back to <TopicLink topic={one.topic} />.
        </div>
      ))}
    </div>
  )
}

function TopicLink({ topic }: { readonly topic: string }) {
  return (
    <a href={pathTo('topics', topic)}>
      <bdi>{topic}</bdi>
    </a>
  )
}
