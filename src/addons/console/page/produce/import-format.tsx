// The import dialog's choice of the file format and its options.
import { withFix, type Format, type RecordForm } from '../../../record-files/form.ts'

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

export function FormatField({
  form,
  onChange,
  isBusy,
}: FormatProps & { readonly isBusy: boolean }) {
  const { format = 'records', ...options } = form
  const choices = Object.entries({ ...CHOICES, [format]: CHOICES[format] ?? format })
  return (
    <label class="stacked">
      <span>Format{Object.keys(options).length > 0 && ` (${describe(options)})`}</span>
      <select
        class="field"
        value={format}
        disabled={isBusy}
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
  )
}

/** Offers the options with which a rejected file could probably be read. */
export function SuggestedOptions({
  form,
  fix,
  onChange,
}: FormatProps & { readonly fix: RecordForm | undefined }) {
  if (fix === undefined) return null
  return (
    <p>
      If this describes the file, read it with {describe(fix)}.{' '}
      <button class="button" onClick={() => onChange(withFix(form, fix))}>
        Apply
      </button>
    </p>
  )
}

function describe(form: RecordForm): string {
  return Object.entries(form)
    .map(([option, value]) => `${option} ${JSON.stringify(value).replaceAll('","', '", "')}`)
    .join(', ')
}
