// The import dialog's choice of the file format and its options.
import {
  appliesTo,
  DATE_ORDERS,
  EXTRA_ROWS,
  type Format,
  type FormOption,
  LIST_OPTIONS,
  QUOTINGS,
  type RecordForm,
  TIMESTAMP_UNITS,
  withFix,
} from '../../../record-files/form.ts'
import { useInputText } from '../hooks.ts'

interface FormatProps {
  readonly form: RecordForm
  readonly onChange: (form: RecordForm) => void
}

/** The format records also reads the dumps of all other tools. */
const CHOICES: Readonly<Partial<Record<Format, string>>> = {
  records: 'records: an export or a dump',
  values: 'values: each JSON item is a value',
  table: 'table: each CSV row is a JSON value',
  lines: 'lines: each line is a value',
  avro: 'avro: a container file, stored as JSON',
}

/** The label of each option, and its values if they are fixed. */
const OPTIONS: Readonly<
  Record<Exclude<FormOption, 'format'>, readonly [label: string, choices?: readonly string[]]>
> = {
  headerLine: ['Header line'],
  columns: ['Column names'],
  separator: ['Separator'],
  quoting: ['Quoting', QUOTINGS],
  extraRows: ['Totals, notes and comments', EXTRA_ROWS],
  encoding: ['Encoding'],
  keyField: ['Key field'],
  keySeparator: ['Key separator'],
  timestampField: ['Timestamp field'],
  timestampUnit: ['Timestamp unit', TIMESTAMP_UNITS],
  dateOrder: ['Date order', DATE_ORDERS],
  numbers: ['Number columns'],
  booleans: ['Boolean columns'],
  decimal: ['Decimal separator', ['.', ',']],
}

type Option = keyof typeof OPTIONS

export function FormatField({
  form,
  onChange,
  isBusy,
}: FormatProps & { readonly isBusy: boolean }) {
  const { format = 'records', ...options } = form
  const choices = Object.entries({ ...CHOICES, [format]: CHOICES[format] ?? format })
  const offered = (Object.keys(OPTIONS) as Option[]).filter((option) => appliesTo(option, format))
  return (
    <fieldset class="stacked import-format" disabled={isBusy}>
      <label class="stacked">
        <span>Format</span>
        <select
          class="field"
          value={format}
          onChange={({ currentTarget }) =>
            onChange(withFix(form, { format: currentTarget.value as Format }))
          }
        >
          {choices.map(([name, label]) => (
            <option key={name} value={name}>
              {label}
            </option>
          ))}
        </select>
      </label>
      <details>
        <summary>Options{Object.keys(options).length > 0 && `: ${describe(options)}`}</summary>
        <div class="import-options">
          {offered.map((option) => (
            <OptionField key={option} {...{ option, form, onChange }} />
          ))}
        </div>
      </details>
    </fieldset>
  )
}

/** Applies a typed value when the field loses focus, because each change reads the file again. */
function OptionField({ option, form, onChange }: FormatProps & { readonly option: Option }) {
  const [label, choices] = OPTIONS[option]
  const isList = LIST_OPTIONS.includes(option)
  const value = [form[option] ?? []].flat().join(', ').replace('\t', 'tab')
  const [typed, setTyped] = useInputText(value)
  const apply = (text: string): void => {
    const others = Object.entries(form).filter(([name]) => name !== option)
    // The server validates the value.
    const parsed = isList ? text.split(',').map((each) => each.trim()) : text
    onChange(Object.fromEntries(text === '' ? others : [...others, [option, parsed]]))
  }
  return (
    <label class="stacked">
      <span>{label}</span>
      {choices === undefined ? (
        <input
          class="field mono"
          spellcheck={false}
          placeholder={isList ? 'a, b, c' : ''}
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
          onChange={(event) => apply(event.currentTarget.value)}
        />
      ) : (
        <select class="field" value={value} onChange={(event) => apply(event.currentTarget.value)}>
          {['', ...choices].map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      )}
    </label>
  )
}

/** Offers the options with which a rejected file could probably be read. */
export function SuggestedOptions({
  form,
  fixes,
  onChange,
}: FormatProps & { readonly fixes: readonly RecordForm[] }) {
  return fixes.map((fix, at) => (
    <p key={at} class="import-fix">
      <span>
        {at === 0 ? 'Try reading the file' : 'Or try'} with {describe(fix)}.
      </span>
      <button class="button" onClick={() => onChange(withFix(form, fix))}>
        Apply
      </button>
    </p>
  ))
}

function describe(form: RecordForm): string {
  return Object.entries(form)
    .map(([option, value]) => {
      if (option === 'headerLine' && value === 0) return 'no header row'
      const label = option === 'format' ? option : OPTIONS[option as Option][0].toLowerCase()
      return `${label} ${JSON.stringify(value)
        .replaceAll('","', '", "')
        .replace(/^\[(.*)\]$/, '$1')}`
    })
    .join(' and ')
}
