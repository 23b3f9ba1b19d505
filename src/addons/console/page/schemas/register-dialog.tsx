// The dialog for registering a schema, as a new subject or as the next version of one.
import { useState } from 'preact/hooks'
import type { NewSchema, VersionInfo } from '../../contract.ts'
import { subjectVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { Dialog, Failure, Form, useAction } from '../components/dialog.tsx'
import { Choice, TextField } from '../components/fields.tsx'
import { schemaTypeName } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { navigate, pathToSubject } from '../routing.ts'

const EXAMPLES: Readonly<Record<string, string>> = {
  AVRO: '{\n  "type": "record",\n  "name": "Order",\n  "fields": [{ "name": "id", "type": "string" }]\n}',
  PROTOBUF: 'syntax = "proto3";\n\nmessage Order {\n  string id = 1;\n}',
  JSON: '{\n  "type": "object",\n  "properties": { "id": { "type": "string" } }\n}',
}

/** A subject, and the version that its next one starts from. */
interface Origin {
  readonly subject: string
  readonly latest: number | undefined
}

/** Without `of`, the user names the subject. Renders nothing in a read-only console. */
export function RegisterButton(props: { readonly of?: Origin; readonly onDone: () => void }) {
  const [opened, setOpened] = useState<{ readonly of: Origin | undefined }>()
  const title = props.of === undefined ? 'New subject' : 'New version'
  if (!useCanChange()) return null
  const onClose = (): void => {
    setOpened(undefined)
    props.onDone()
  }
  return (
    <>
      <button class="button main" onClick={() => setOpened({ of: props.of })}>
        {title}
      </button>
      {opened === undefined ? null : <RegisterDialog of={opened.of} onClose={onClose} />}
    </>
  )
}

interface DialogProps {
  readonly of: Origin | undefined
  readonly onClose: () => void
}

function RegisterDialog({ of, onClose }: DialogProps) {
  const { response, error } = usePolled('latest', 0, async (signal) => {
    if (of?.latest === undefined) return null
    return callApi('subjectVersion', { subject: of.subject, version: of.latest }, signal)
  })
  const title = of === undefined ? 'New subject' : `New version of ${of.subject}`
  if (response === undefined && error === undefined) return null
  return (
    <Dialog title={title} onClose={onClose} isWide>
      <Failure error={error} />
      {response === undefined ? null : <SchemaForm of={of} latest={response} onClose={onClose} />}
    </Dialog>
  )
}

function SchemaForm({
  of,
  latest,
  onClose,
}: DialogProps & { readonly latest: VersionInfo | null }) {
  const [schema, setSchema] = useState<NewSchema>({
    subject: of?.subject ?? '',
    type: latest?.type ?? 'AVRO',
    text: latest?.text ?? '',
    references: latest?.references ?? [],
  })
  const set = (changes: Partial<NewSchema>): void => setSchema((now) => ({ ...now, ...changes }))
  const subject = of?.subject ?? schema.subject.trim()
  const subjects = usePolled('subjects', 0, (signal) => callApi('subjects', {}, signal)).response
  const action = useAction(async () => {
    const isListed = of === undefined && subjects?.includes(subject) !== false
    // The form for a new subject shows only whether the subject exists.
    const seen = isListed ? undefined : subjectVersion(of?.latest)
    const { version, isNew } = await callApi('registerSchema', { ...schema, subject, seen })
    if (isNew === false) {
      const where = version === null ? subject : `version ${version} of ${subject}`
      throw new Error(`Nothing was registered, because ${where} already has this schema.`)
    }
    onClose()
    navigate(pathToSubject(subject))
  })
  const types = [...new Set([...Object.keys(EXAMPLES), schema.type])]
  const isReady = subject !== '' && schema.text.trim() !== ''
  return (
    <Form action={action} title="Register" isReady={isReady} onClose={onClose}>
      {of === undefined ? <SubjectField value={schema.subject} {...{ subjects, set }} /> : null}
      <Choice
        label="Type"
        value={schema.type}
        choices={types.map((type) => [type, schemaTypeName(type)] as const)}
        set={(type) => set({ type })}
      />
      <label class="stacked">
        <span>Schema{latest === null ? '' : ` (copied from version ${latest.version})`}</span>
        <textarea
          class="field"
          rows={12}
          autofocus={of !== undefined}
          spellcheck={false}
          placeholder={EXAMPLES[schema.type]}
          value={schema.text}
          onInput={(event) => set({ text: event.currentTarget.value })}
        />
      </label>
      <References value={schema.references} set={set} />
    </Form>
  )
}

interface FieldProps<Value> {
  readonly value: Value
  readonly set: (changes: Partial<NewSchema>) => void
}

function SubjectField({
  value,
  set,
  subjects,
}: FieldProps<string> & { readonly subjects: readonly string[] | undefined }) {
  const topics = usePolled('topics', 0, (signal) => callApi('topics', {}, signal)).response
  const offers = topics
    ?.filter(({ isInternal }) => !isInternal)
    .flatMap(({ name }) => [`${name}-value`, `${name}-key`])
  return (
    <div class="stacked">
      <TextField
        label="Subject"
        value={value}
        placeholder="TOPIC-value or TOPIC-key"
        isFirst
        offers={offers}
        set={(subject) => set({ subject })}
      />
      <p class="warned" role="status">
        {subjects?.includes(value.trim()) ? 'This subject exists, so it gets a new version.' : ''}
      </p>
    </div>
  )
}

function References({ value: all, set }: FieldProps<NewSchema['references']>) {
  const change = (at: number, changes: Partial<(typeof all)[number]>): void => {
    set({ references: all.with(at, { ...all[at]!, ...changes }) })
  }
  return (
    <>
      {all.map((reference, at) => (
        <div class="beside at-end" key={at} role="group" aria-label={`Reference ${at + 1}`}>
          <TextField
            label="Reference"
            value={reference.name}
            set={(name) => change(at, { name })}
          />
          <TextField
            label="Subject"
            value={reference.subject}
            set={(subject) => change(at, { subject })}
          />
          <label class="stacked">
            <span>Version</span>
            <input
              class="field"
              type="number"
              required
              value={Number.isNaN(reference.version) ? undefined : reference.version}
              onInput={(event) => change(at, { version: event.currentTarget.valueAsNumber })}
            />
          </label>
          <button
            type="button"
            class="button plain icon"
            aria-label={`Remove reference ${reference.name}`}
            onClick={() => set({ references: all.toSpliced(at, 1) })}
          >
            ✕
          </button>
        </div>
      ))}
      <button
        type="button"
        class="button plain add"
        onClick={() => set({ references: [...all, { name: '', subject: '', version: 1 }] })}
      >
        + Reference
      </button>
    </>
  )
}
