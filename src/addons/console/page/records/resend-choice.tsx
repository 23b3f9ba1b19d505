// Finds out which dead letters have been sent back, and lets the user choose to send them again.
import { useRef, useState } from 'preact/hooks'
import type { Resend } from '../../../dead-letters/results.ts'
import type { DeadLetterRef } from '../../contract.ts'
import { callApi } from '../api-client.ts'
import { Failure } from '../components/dialog.tsx'
import { plural } from '../format.ts'
import { usePolled } from '../hooks.ts'

/** `count` is the number of records that would be sent. It is 0 until the server has responded. */
export function useResendChoice(topic: string, records: readonly DeadLetterRef[]) {
  const [choice, setChoice] = useState<Resend>('none')
  const key = `${topic} ${records.length}`
  const { response, error, reload } = usePolled(`${key} ${choice}`, 0, (signal) =>
    records.length === 0
      ? Promise.resolve(undefined)
      : callApi('previewSendBack', { topic, records, resend: choice }, signal),
  )
  // The checkboxes stay while the server counts the records of another choice.
  const last = useRef({ key, response })
  if (response !== undefined || last.current.key !== key) last.current = { key, response }
  const { sent = 0, unknown = 0 } = last.current.response?.found ?? {}
  const { outdated = 0, targets = [] } = response ?? {}
  const count = targets.reduce((sum, target) => sum + target.count, 0)
  const these = (amount: number): string =>
    records.length === 1 ? 'This record' : plural(amount, 'record')
  const box = (label: string, own: Resend, isChecked: boolean, other: Resend) => (
    <label class="check">
      <input
        type="checkbox"
        checked={isChecked}
        onChange={() => setChoice(isChecked ? other : own)}
      />
      {label}
    </label>
  )
  const fields = (
    <>
      {(response ?? error) === undefined ? (
        <p class="faint">Checking what has been sent back before…</p>
      ) : null}
      <Failure error={error} />
      {outdated === 0 ? null : (
        <p class="notice warn">
          {these(outdated)} will not be sent. The source is compacted, and has a newer record with
          the same key.
        </p>
      )}
      {unknown === 0 ? null : (
        <div class="notice warn stacked">
          <span>
            {these(unknown)} may have been sent back before. The source's records that could prove
            it have been deleted or cannot be read.
          </span>
          {box('Send anyway', 'unknown', choice !== 'none', 'none')}
        </div>
      )}
      {sent === 0 ? null : (
        <div class="notice warn stacked">
          <span>
            {these(sent)} {sent === 1 ? 'has' : 'have'} been sent back before.
          </span>
          {box('Send again', 'all', choice === 'all', unknown === 0 ? 'none' : 'unknown')}
        </div>
      )}
    </>
  )
  return {
    resend: choice,
    count,
    fields,
    /** Call this after each attempt, so that a further one needs a new choice. */
    refresh(): void {
      setChoice('none')
      reload()
    },
  }
}
