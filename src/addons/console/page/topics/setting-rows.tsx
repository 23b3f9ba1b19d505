// An editable list of settings for a new topic.
import { callApi } from '../api-client.ts'
import { TextField } from '../components/fields.tsx'
import { humanizeSetting } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { renderInlineCode } from '../components/inline-code.tsx'

export type SettingPair = readonly [name: string, value: string]

interface SettingRowsProps {
  readonly rows: readonly SettingPair[]
  readonly set: (rows: readonly SettingPair[]) => void
}

export function SettingRows({ rows, set }: SettingRowsProps) {
  const keys =
    usePolled('topicKeys', 0, (signal) => callApi('topicKeys', {}, signal)).response ?? []
  return (
    <>
      {rows.map(([name, value], at) => (
        <div class="stacked" key={at} role="group" aria-label={`Setting ${at + 1}`}>
          <div class="beside at-end">
            <TextField
              label="Setting"
              value={name}
              offers={keys.map((key) => key.name)}
              set={(text) => set(rows.with(at, [text, value]))}
            />
            <TextField
              label="Value"
              value={value}
              set={(text) => set(rows.with(at, [name, text]))}
            />
            <button
              type="button"
              class="button plain icon"
              aria-label={`Remove ${name}`}
              onClick={() => set(rows.toSpliced(at, 1))}
            >
              ✕
            </button>
          </div>
          <p class="faint">
            {humanizeSetting(name, value) === '' ? '' : `${humanizeSetting(name, value)}. `}
            {renderInlineCode(keys.find((key) => key.name === name)?.documentation ?? '')}
          </p>
        </div>
      ))}
      <button type="button" class="button plain add" onClick={() => set([...rows, ['', '']])}>
        + Setting
      </button>
    </>
  )
}
