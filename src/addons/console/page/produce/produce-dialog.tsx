// The dialog for producing records. It keeps its input after it is closed, because the next record
// is usually similar to the last one.
import { useContext, useMemo, useRef, useState } from 'preact/hooks'
import { indentJson } from '../../../../../base/exact-json.ts'
import { Term } from '../../../ui/term.tsx'
import type { Decoders, Encoder, ProducedTo, FullRecord, WriteResult } from '../../contract.ts'
import { pathTo, withQuery } from '../routing.ts'
import { callApi } from '../api-client.ts'
import { ClusterContext } from '../cluster.ts'
import { isSchemaFile } from '../records/decoder-dialog.tsx'
import { Dialog, Failure, useAction } from '../components/dialog.tsx'
import { EncoderField, SchemaView } from './encoder-field.tsx'
import { TextField } from '../components/fields.tsx'
import { count, plural } from '../format.ts'
import { PartitionField } from '../components/partition-field.tsx'
import { useSessionState, usePolled } from '../hooks.ts'
import {
  draftsOf,
  applyEdit,
  EMPTY,
  encoderOf,
  encodersOf,
  type Entry,
  formOf,
  forOtherTopic,
  type HeaderEntry,
  hintOf,
  isHidden,
  isLarge,
  linesOf,
  type RecordForm,
  type TopicFormats,
  withEncoder,
} from './record-form.ts'
import { useSendEdited } from './send-edited.tsx'

interface ProduceProps {
  readonly topic: string
  readonly partitions: number
  readonly decoders: Decoders
  /** An existing record that prefills the form. */
  readonly like: FullRecord | undefined
  /** The first target of that record. Default: its own topic. */
  readonly to: string | undefined
  readonly onClose: () => void
}

export function ProduceDialog(props: ProduceProps) {
  const { topic: from, decoders, like, onClose } = props
  const { topic, setTopic, names, partitions } = useTarget(props)
  const { typed, latest, set } = useForm(props)
  const subjects = usePolled('subjects', 0, (signal) => callApi('subjects', {}, signal))
  const formats = { topic, decoders, subjects: subjects.response ?? [] }
  const producing = useProduce(typed, latest, set, formats)
  const back = useSendEdited(from, like, typed, formats)
  const { count: total, isBusy, error, start } = back ?? producing
  const form = back?.form ?? typed
  const sent = back === undefined ? producing.sent : undefined
  const label = total === 1 ? 'Produce' : `Produce ${count(total)} records`
  // Wait for the list of subjects. Otherwise plain text could be written to a topic that has a
  // schema.
  const hasNone = useContext(ClusterContext)?.registry === null
  const isKnown = hasNone || (subjects.response ?? subjects.error) !== undefined
  const isReady = total > 0 && topic !== '' && isKnown
  return (
    <Dialog title={`${back ? 'Send back' : 'Produce'} to ${topic}`} onClose={onClose} isWide>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          if (isReady) start()
        }}
        onKeyDown={(event) => {
          const isSubmit = event.key === 'Enter' && (event.metaKey || event.ctrlKey)
          if (isSubmit && isReady && !event.defaultPrevented) start()
        }}
      >
        {like === undefined ? null : (
          <TextField
            label="Target topic"
            value={topic}
            offers={names}
            set={(name) => {
              setTopic(name)
              set(forOtherTopic(latest.current))
            }}
          />
        )}
        <Key form={form} set={set} partitions={partitions} source={back} />
        <Value form={form} set={set} isSingle={back !== undefined} />
        <Sample form={form} set={set} formats={formats} />
        <Encoding form={form} set={set} formats={formats} />
        <Headers form={form} set={set} />
        <Failure error={error ?? subjects.error} />
        {back?.notices}
        {sent === undefined ? null : <SentNotice {...sent} onClose={onClose} />}
        <footer>
          <button type="button" class="button" onClick={onClose}>
            Close
          </button>
          <button class="button main" disabled={isBusy || !isReady}>
            {back ? 'Send back' : label}
          </button>
        </footer>
      </form>
    </Dialog>
  )
}

function useForm({ topic: from, to = from, like, decoders }: ProduceProps) {
  const [kept, keep] = useSessionState(`record form ${from}`, EMPTY)
  const [typed, setForm] = useState(() => {
    if (like === undefined) return kept
    const resent = formOf(like, decoders)
    return to === from ? resent : applyEdit(resent, forOtherTopic(resent))
  })
  const latest = useRef(typed)
  const set = (changes: Partial<RecordForm>): void => {
    latest.current = applyEdit(latest.current, changes)
    setForm(latest.current)
    // A resent record pins its schema version and partition, which a new record must not inherit.
    if (like === undefined && !isLarge(latest.current)) keep(latest.current)
  }
  return { typed, latest, set }
}

/**
 * Produces the form's records. `latest` is the current form, including edits made while the request
 * was in flight.
 */
function useProduce(
  form: RecordForm,
  latest: { readonly current: RecordForm },
  set: PartProps['set'],
  formats: TopicFormats,
) {
  const { topic } = formats
  const [sent, setSent] = useState<SentTo>()
  const records = draftsOf(form)
  const action = useAction(async () => {
    setSent(undefined)
    const response = await callApi('write', { topic, records, encoders: encodersOf(form, formats) })
    if (response.failure === null) return setSent({ topic, sent: response.written })
    const isCut = response.written.length > 0 && latest.current.value === form.value
    if (isCut) {
      const lines = linesOf(form.value)
      set({ value: { text: response.left.map((index) => lines[index]).join('\n') } })
    }
    throw new Error(failureOf(response, records.length, isCut))
  })
  return { ...action, count: records.length, sent }
}

/** Holds the target topic, which the user can change when resending a record. */
function useTarget({ topic: from, to = from, partitions, like }: ProduceProps) {
  const [topic, setTopic] = useState(to)
  const { response: all = [] } = usePolled('topics', 0, (signal) => {
    return like ? callApi('topics', {}, signal) : Promise.resolve([])
  })
  return {
    topic,
    setTopic,
    names: all.filter(({ isInternal }) => !isInternal).map(({ name }) => name),
    partitions:
      topic === from ? partitions : (all.find(({ name }) => name === topic)?.partitions ?? 0),
  }
}

function failureOf({ left, failure }: WriteResult, total: number, isCut: boolean): string {
  const { error, unsure } = failure!
  const done = `${count(total - left.length)} of ${count(total)} records were produced`
  const message =
    total === 1
      ? error
      : `${error} ${done}${isCut ? '. The remaining records are still in the form' : ''}.`
  return unsure === 0
    ? message
    : `${message} ${plural(unsure, 'record')} got no acknowledgment and may have been written anyway.`
}

/** Memoizes the placeholder, because measuring a large value on every render would be too slow. */
function useHint(entry: Entry): string | undefined {
  return useMemo(() => hintOf(entry), [entry])
}

interface PartProps {
  readonly form: RecordForm
  readonly set: (changes: Partial<RecordForm>) => void
}

interface KeyProps extends PartProps {
  readonly partitions: number
  /** Set for a dead letter, which goes to the partition that it came from. */
  readonly source: { readonly partition: number | null } | undefined
}

function Key({ form, set, partitions, source }: KeyProps) {
  const hasLineKeys = form.isLines && !form.isTombstone && form.lineKeys?.some(Boolean)
  const keyHint = useHint(form.key)
  return (
    <div class="beside">
      <label class="stacked">
        <span>Key</span>
        <input
          class="field mono"
          value={form.key.text}
          placeholder={keyHint ?? (hasLineKeys ? 'generated for each sample' : 'none')}
          spellcheck={false}
          onInput={(event) => set({ key: { text: event.currentTarget.value } })}
        />
      </label>
      {source === undefined ? (
        <PartitionField
          partitions={Array.from({ length: partitions }, (_, each) => each)}
          value={form.partition}
          whenNone="Auto (by key)"
          onChange={(partition) => set({ partition })}
        />
      ) : (
        <label class="stacked">
          <span>Partition</span>
          <input class="field" disabled value={source.partition ?? 'Auto (by key)'} />
        </label>
      )}
    </div>
  )
}

function Value({ form, set, isSingle }: PartProps & { readonly isSingle: boolean }) {
  const hint = useHint(form.value)
  return (
    <div class="stacked">
      <span class="beside">
        <label for="produce-value">Value</label>
        <span class="grow" />
        <label class="check">
          <input
            type="checkbox"
            checked={form.isLines}
            disabled={isSingle || form.isTombstone || isHidden(form.value)}
            onChange={() => set({ isLines: !form.isLines })}
          />
          One record per line
        </label>
        <label class="check">
          <input
            type="checkbox"
            checked={form.isTombstone}
            onChange={() => set({ isTombstone: !form.isTombstone })}
          />
          <Term name="tombstone" side="end">
            Tombstone
          </Term>
        </label>
      </span>
      <textarea
        id="produce-value"
        class="field"
        rows={9}
        autofocus
        dir="auto"
        spellcheck={false}
        disabled={form.isTombstone}
        placeholder={form.isTombstone ? '' : (hint ?? '')}
        value={form.isTombstone ? '' : form.value.text}
        onInput={(event) => set({ value: { text: event.currentTarget.value } })}
      />
    </div>
  )
}

/** Fills the form from the selected schemas. Renders nothing if the value has no schema. */
function Sample({ form, set, formats }: PartProps & { readonly formats: TopicFormats }) {
  const encoders = {
    key: encoderOf(form, 'key', formats),
    value: encoderOf(form, 'value', formats),
  }
  const { error, start } = useAction(async () => {
    const { key, value } = await callApi('sample', { topic: formats.topic, encoders })
    const text = form.isLines ? [...linesOf(form.value), value].join('\n') : indentJson(value)
    set({ value: { text }, isTombstone: false, ...(key !== null && { key: { text: key } }) })
    if (key === null || !form.isLines) return
    const earlier = draftsOf({ ...form, isTombstone: false, key: { text: form.key.text } })
    const keys = linesOf(form.value).map((_, i) => earlier[i]!.key)
    set({ key: EMPTY.key, lineKeys: [...keys, { text: key }] })
  })
  if (encoders.value.as !== 'registry' && !isSchemaFile(encoders.value)) return null
  return (
    <div class="stacked">
      <button type="button" class="button add" onClick={() => start()}>
        Generate sample
      </button>
      <Failure error={error} />
    </div>
  )
}

function Encoding({ form, set, formats }: PartProps & { readonly formats: TopicFormats }) {
  const [key, value] = (['key', 'value'] as const).map((part) => ({
    encoder: encoderOf(form, part, formats),
    decoder: formats.decoders[part],
    subjects: formats.subjects,
    set: (encoder: Encoder) => set(withEncoder(form, part, encoder)),
  }))
  return (
    <>
      <div class="beside">
        <EncoderField part="Key" {...key!} />
        <EncoderField part="Value" {...value!} />
      </div>
      <SchemaView part="Key" topic={formats.topic} {...key!} />
      <SchemaView part="Value" topic={formats.topic} {...value!} />
    </>
  )
}

function Headers({ form, set }: PartProps) {
  const { headers } = form
  const change = (at: number, header: HeaderEntry | undefined): void => {
    set({ headers: headers.flatMap((each, i) => (i === at ? (header ? [header] : []) : [each])) })
  }
  return (
    <div class="stacked">
      {headers.map(({ name, value }, i) => (
        <span class="beside" key={i}>
          <input
            class="field mono"
            aria-label="Header name"
            placeholder="Header"
            value={name}
            onInput={(event) => change(i, { name: event.currentTarget.value, value })}
          />
          <input
            class="field mono grow"
            aria-label="Header value"
            placeholder={hintOf(value) ?? 'Value'}
            value={value.text}
            onInput={(event) => change(i, { name, value: { text: event.currentTarget.value } })}
          />
          <button
            type="button"
            class="button plain icon"
            aria-label={`Remove header ${name}`}
            onClick={() => change(i, undefined)}
          >
            ✕
          </button>
        </span>
      ))}
      <button
        type="button"
        class="button plain add"
        onClick={() => set({ headers: [...headers, { name: '', value: { text: '' } }] })}
      >
        + Header
      </button>
    </div>
  )
}

interface SentTo {
  readonly topic: string
  readonly sent: readonly ProducedTo[]
}

function SentNotice({ topic, sent, onClose }: SentTo & { readonly onClose: () => void }) {
  const total = sent.reduce((sum, each) => sum + each.count, 0)
  const { partition, offset } = sent[0]!
  const to = withQuery({ record: `${partition}:${offset}` }, pathTo('topics', topic))
  return (
    <p class="notice" role="status">
      {total === 1 ? 'Produced to ' : `Produced ${count(total)} records, the first to `}
      <a href={to} onClick={onClose}>
        partition {partition} at offset {count(offset)}
      </a>
    </p>
  )
}
