// The dialog for changing one setting. It asks first if the change would delete existing records.
import { useState } from 'preact/hooks'
import type { Setting, SettingLoss, SettingsOf } from '../../contract.ts'
import { lossWarning } from '../../own-topics.ts'
import { settingVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { humanizeSetting, plural } from '../format.ts'
import { Dialog, Failure, useAction, useSeen } from './dialog.tsx'
import { renderInlineCode } from './inline-code.tsx'

const MAX_LISTED_LOSSES = 5

interface SettingDialogProps {
  readonly of: SettingsOf
  readonly topicVersion: string | undefined
  readonly setting: Setting
  readonly onClose: () => void
}

/** A change that waits for the user's confirmation. A null value removes the override. */
interface Question {
  readonly to: string | null
  readonly losses: readonly SettingLoss[]
}

export function SettingDialog({ of, topicVersion, setting, onClose }: SettingDialogProps) {
  const seenTopic = useSeen(topicVersion)
  const { name, value, isSecret, inherited, source, documentation } = setting
  const [text, setText] = useState(isSecret ? '' : (value ?? ''))
  const [isForAll, setIsForAll] = useState(source !== 'node')
  const [asked, setAsked] = useState<Question & { readonly form: string }>()
  const form = `${isForAll} ${text}`
  const question = asked?.form === form ? asked : undefined
  const isOfNode = of.topic === undefined
  const place = isOfNode && isForAll ? {} : of
  const isSetHere = source === (isOfNode ? (isForAll ? 'cluster' : 'node') : 'topic')
  const { isBusy, error, start } = useAction(async (to: string | null, isConfirmed: boolean) => {
    const change = { ...place, name, value: to }
    const losses = isConfirmed ? [] : await callApi('previewSetting', change)
    if (losses.length > 0) return setAsked({ to, losses, form })
    await callApi('changeSetting', {
      ...change,
      seen: settingVersion(setting),
      seenOn: of,
      seenTopic,
    })
    onClose()
  })
  return (
    <Dialog title={name} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          start(text, false)
        }}
      >
        <p class="faint">{renderInlineCode(documentation)}</p>
        <ValueField name={name} text={text} set={setText} />
        {isOfNode ? (
          <label class="check">
            <input type="checkbox" checked={isForAll} onChange={() => setIsForAll(!isForAll)} />
            Apply to all nodes
          </label>
        ) : null}
        {question === undefined ? null : <Losses {...question} isOfNode={isOfNode} />}
        <Failure error={error} />
        <footer>
          {isSetHere && question === undefined ? (
            <button
              type="button"
              class="button"
              disabled={isBusy}
              onClick={() => start(null, false)}
            >
              Reset to {inherited ?? 'default'}
            </button>
          ) : null}
          <span class="grow" />
          <button type="button" class="button" onClick={onClose}>
            Cancel
          </button>
          {question === undefined ? (
            <button class="button main" disabled={isBusy || (text === value && !isSecret)}>
              Save
            </button>
          ) : (
            <ConfirmButton {...question} isBusy={isBusy} start={() => start(question.to, true)} />
          )}
        </footer>
      </form>
    </Dialog>
  )
}

/** This is no submit button, so pressing Enter twice does not confirm the loss. */
function ConfirmButton(props: Question & { readonly isBusy: boolean; readonly start: () => void }) {
  return (
    <button type="button" class="button danger" disabled={props.isBusy} onClick={props.start}>
      {props.to === null ? 'Reset' : 'Save'} and delete records
    </button>
  )
}

interface ValueFieldProps {
  readonly name: string
  readonly text: string
  readonly set: (text: string) => void
}

function ValueField({ name, text, set }: ValueFieldProps) {
  const isShortTime = name.endsWith('.ms') && /^\d{1,3}$/.test(text.trim())
  return (
    <div class="stacked">
      <label class="stacked">
        <span>Value</span>
        <input
          class="field mono"
          autofocus
          spellcheck={false}
          value={text}
          onInput={(event) => set(event.currentTarget.value)}
        />
      </label>
      <p role="status">
        {isShortTime ? plural(Number(text), 'millisecond') : humanizeSetting(name, text)}
      </p>
    </div>
  )
}

function Losses({ losses, isOfNode }: Question & { readonly isOfNode: boolean }) {
  const more = losses.length - MAX_LISTED_LOSSES
  const warnings = new Set(
    losses.slice(0, MAX_LISTED_LOSSES).flatMap(({ topic }) => lossWarning(topic) ?? []),
  )
  return (
    <div class="notice warn stacked" role="status">
      <strong>This change deletes records, which cannot be undone.</strong>
      {losses.slice(0, MAX_LISTED_LOSSES).map(({ topic, message }) => (
        <p key={topic + message}>{isOfNode ? `${topic}: ${message}` : message}</p>
      ))}
      {more > 0 ? <p>Not shown: {plural(more, 'more warning')}.</p> : null}
      {Array.from(warnings, (warning) => (
        <p key={warning}>{warning}</p>
      ))}
    </div>
  )
}
