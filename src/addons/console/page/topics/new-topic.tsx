// The dialog for creating a topic, either with the cluster's defaults or as a clone of another
// topic.
import { useEffect, useRef, useState } from 'preact/hooks'
import { Term } from '../../../ui/term.tsx'
import type { Partitioner, TopicInfo } from '../../contract.ts'
import { topicVersion } from '../../versions.ts'
import { navigate, pathTo } from '../routing.ts'
import { callApi, listen } from '../api-client.ts'
import { type Action, Dialog, Failure, useAction } from '../components/dialog.tsx'
import { HashField } from '../components/hash-field.tsx'
import { plural } from '../format.ts'
import { type SettingPair, SettingRows } from './setting-rows.tsx'

interface NewTopicProps {
  /** The topic to clone. Its settings are copied, and optionally its records. */
  readonly like?: TopicInfo
  readonly onClose: () => void
}

const RETENTION: readonly (readonly [ms: string, text: string])[] = [
  ['', 'Cluster default'],
  ['3600000', '1 hour'],
  ['86400000', '1 day'],
  ['604800000', '7 days'],
  ['2592000000', '30 days'],
  ['-1', 'Forever'],
]

interface Form {
  readonly name: string
  readonly partitions: string
  readonly replicas: string
  readonly policy: string
  readonly retention: string
  /** All settings except cleanup.policy and retention.ms, which have their own fields. */
  readonly others: readonly SettingPair[]
  readonly withRecords: boolean
  readonly hash: Partitioner | undefined
}

function initialForm(like: TopicInfo | undefined): Form {
  return {
    name: like === undefined ? '' : `${like.name}-copy`,
    partitions: `${like?.partitions.length ?? ''}`,
    replicas: `${like?.partitions[0]?.replicas.length ?? ''}`,
    policy: like?.settings['cleanup.policy'] ?? '',
    retention: like?.settings['retention.ms'] ?? '',
    others: Object.entries(like?.settings ?? {}).filter(
      ([name]) => name !== 'cleanup.policy' && name !== 'retention.ms',
    ),
    withRecords: false,
    hash: undefined,
  }
}

/** A clone that this dialog has created, and whose records are not all copied. */
interface PartialClone {
  readonly topic: string
  readonly version: string
  readonly copied: number
}

interface Attempt {
  readonly signal: AbortSignal
  /** The result of an earlier attempt under the same name, which is deleted first. */
  readonly replaced: PartialClone | undefined
  readonly setPartial: (partial: PartialClone | undefined) => void
}

/** Resolves early if the signal is aborted. */
async function create(
  { name, partitions, replicas, policy, retention, others, withRecords, hash }: Form,
  like: TopicInfo | undefined,
  { signal, replaced, setPartial }: Attempt,
): Promise<void> {
  const chosen = Object.entries({ 'cleanup.policy': policy, 'retention.ms': retention })
  const set = [
    ...chosen.filter(([, value]) => value !== ''),
    ...others.map(([key, value]) => [key.trim(), value.trim()] as const),
  ].filter(([key, value]) => key !== '' || value !== '')
  const twice = set.find(([key], at) => set.findIndex(([other]) => other === key) < at)
  if (twice !== undefined) throw new Error(`${twice[0]} is set twice. Remove one of the settings.`)
  const count = partitions === '' ? null : Number(partitions)
  const from = withRecords ? like?.name : undefined
  // If no hash fits the keys, the user must choose one before the topic exists.
  const partitioner =
    from === undefined
      ? undefined
      : (hash ?? (await callApi('findKeyHash', { from, partitions: count }, signal)).hash)
  if (replaced !== undefined) {
    const exists = (await callApi('topics', {}, signal)).some((topic) => topic.name === name)
    if (exists) await callApi('deleteTopic', { topic: name, seen: replaced.version })
    setPartial(undefined)
  }
  if (signal.aborted) return
  await callApi('createTopic', {
    topic: name,
    partitions: count,
    replicas: replicas === '' ? null : Number(replicas),
    settings: Object.fromEntries(set),
  })
  if (from === undefined) return
  const partial = { topic: name, version: topicVersion(await callApi('topic', { topic: name })) }
  setPartial({ ...partial, copied: 0 })
  const request = { from, to: name, partitioner }
  await listen('copyRecords', request, signal, ({ copied }) => setPartial({ ...partial, copied }))
}

export function NewTopicDialog({ like, onClose }: NewTopicProps) {
  const [form, setForm] = useState(() => initialForm(like))
  const creation = useCreation(form, like, onClose)
  const { isBusy, error, start, stops, stopOrClose } = creation
  const set = (changes: Partial<Form>): void => setForm({ ...form, ...changes })
  return (
    <Dialog
      key={stops}
      title={like === undefined ? 'New topic' : `Clone ${like.name}`}
      onClose={stopOrClose}
    >
      <form
        onSubmit={(event) => {
          event.preventDefault()
          start()
        }}
      >
        <label class="stacked">
          <span>Name</span>
          <input
            class="field mono"
            value={form.name}
            required
            autofocus
            spellcheck={false}
            maxLength={249}
            pattern="[a-zA-Z0-9._\-]+"
            title="Use only letters, digits, '.', '_' and '-'"
            onInput={(event) => set({ name: event.currentTarget.value })}
          />
        </label>
        <div class="beside">
          <Count
            label="Partitions"
            value={form.partitions}
            set={(partitions) => set({ partitions })}
          />
          <Count
            label="Replication factor"
            value={form.replicas}
            set={(replicas) => set({ replicas })}
          />
        </div>
        <RetentionFields form={form} set={set} />
        <SettingRows rows={form.others} set={(others) => set({ others })} />
        {like === undefined ? null : <CopyFields {...{ like, form, isBusy, set }} />}
        <Failure error={error} />
        <Footer {...creation} />
      </form>
    </Dialog>
  )
}

interface Creation extends Action<[]> {
  readonly isCopying: boolean
  readonly partial: PartialClone | undefined
  readonly replaced: PartialClone | undefined
  /** The number of copies that the user has stopped. */
  readonly stops: number
  readonly stopOrClose: () => void
}

function useCreation(form: Form, like: TopicInfo | undefined, onClose: () => void): Creation {
  const [partial, setPartial] = useState<PartialClone>()
  const running = useRef<AbortController>(undefined)
  useEffect(() => () => running.current?.abort(), [])
  const replaced = partial?.topic === form.name ? partial : undefined
  const { isBusy, error, start } = useAction(async () => {
    const { signal } = (running.current = new AbortController())
    await create(form, like, { signal, replaced, setPartial }).catch((failure: unknown) => {
      if (!signal.aborted) throw failure
    })
    if (signal.aborted) return
    onClose()
    navigate(pathTo('topics', form.name))
  })
  // A stopped copy leaves the dialog open, to say what exists. Escape has already closed the
  // element, so a new key replaces it.
  const [stops, setStops] = useState(0)
  const isCopying = isBusy && form.withRecords && running.current?.signal.aborted !== true
  const stopOrClose = (): void => {
    running.current?.abort()
    if (isCopying) setStops(stops + 1)
    else onClose()
  }
  return { isBusy, error, start, isCopying, partial, replaced, stops, stopOrClose }
}

function Footer({ isBusy, isCopying, partial, replaced, stopOrClose }: Creation) {
  return (
    <>
      {partial === undefined || isBusy ? null : <PartialNotice {...partial} />}
      <footer>
        {isCopying && partial !== undefined ? (
          <span class="faint">{plural(partial.copied, 'record')} copied</span>
        ) : null}
        <button type="button" class="button" onClick={stopOrClose}>
          {isCopying ? 'Stop' : partial === undefined ? 'Cancel' : 'Close'}
        </button>
        {replaced === undefined || isBusy ? (
          <button class="button main" disabled={isBusy}>
            {isBusy ? 'Creating…' : 'Create'}
          </button>
        ) : (
          <button class="button danger">Delete and clone again</button>
        )}
      </footer>
    </>
  )
}

function PartialNotice({ topic, copied }: PartialClone) {
  return (
    <p class="notice warn" role="status">
      The clone is incomplete. Topic <a href={pathTo('topics', topic)}>{topic}</a> exists
      {copied === 0 ? '' : `, with at least ${plural(copied, 'record')}`}.
    </p>
  )
}

interface RetentionFieldsProps {
  readonly form: Form
  readonly set: (changes: Partial<Form>) => void
}

interface CopyFieldsProps extends RetentionFieldsProps {
  readonly like: TopicInfo
  readonly isBusy: boolean
}

function CopyFields({ like, form, isBusy, set }: CopyFieldsProps) {
  const needsHash = ![1, like.partitions.length].includes(Number(form.partitions))
  return (
    <>
      <label class="check">
        <input
          type="checkbox"
          checked={form.withRecords}
          disabled={isBusy}
          onChange={() => set({ withRecords: !form.withRecords })}
        />
        Also copy the records (by key, if the partition count differs)
      </label>
      {form.withRecords && needsHash ? (
        <HashField value={form.hash} isBusy={isBusy} set={(hash) => set({ hash })} />
      ) : null}
    </>
  )
}

function RetentionFields({ form: { policy, retention }, set }: RetentionFieldsProps) {
  const isKnown = RETENTION.some(([ms]) => ms === retention)
  return (
    <div class="beside">
      <label class="stacked">
        <Term name="cleanup policy">Cleanup policy</Term>
        <select
          class="field"
          value={policy}
          onChange={(event) => set({ policy: event.currentTarget.value })}
        >
          <option value="">Cluster default</option>
          <option>delete</option>
          <option>compact</option>
          <option>compact,delete</option>
          {['', 'delete', 'compact', 'compact,delete'].includes(policy) ? null : (
            <option>{policy}</option>
          )}
        </select>
      </label>
      <label class="stacked">
        <span>Retention time</span>
        <select
          class="field"
          value={retention}
          onChange={(event) => set({ retention: event.currentTarget.value })}
        >
          {RETENTION.map(([ms, text]) => (
            <option key={ms} value={ms}>
              {text}
            </option>
          ))}
          {isKnown ? null : <option value={retention}>{retention} ms</option>}
        </select>
      </label>
    </div>
  )
}

interface CountProps {
  readonly label: string
  readonly value: string
  readonly set: (value: string) => void
}

function Count({ label, value, set }: CountProps) {
  return (
    <label class="stacked">
      <span>{label}</span>
      <input
        class="field"
        type="number"
        min="1"
        placeholder="Cluster default"
        value={value}
        onInput={(event) => set(event.currentTarget.value)}
      />
    </label>
  )
}
