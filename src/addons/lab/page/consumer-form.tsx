// The forms for adding a consumer and for reconfiguring all consumers in a group.
import { createContext } from 'preact'
import { useContext, useState } from 'preact/hooks'
import {
  type Action,
  type CommitStrategy,
  type PollSettings,
  DEFAULT_POLL_SETTINGS,
} from '../acts.ts'
import { nextName, suggestedGroup } from '../instructions.ts'
import { t } from '../language.ts'
import { TYPED_SEEK_TARGET } from '../seek.ts'
import type { ClientRow, View } from '../tables.ts'
import { AS_TYPED, Choice, Count } from './choice.tsx'
import { topicsOf } from './topics.ts'
import { Shown, useConcepts } from './shown.tsx'

type Draft = Required<Omit<Extract<Action, { readonly do: 'consume' }>, 'do' | 'name'>>

const WORK_MS = [100, 300, 1000, 2000]

/** The `do:` lines of the lesson's current step. */
export const StepInstructions = createContext<readonly string[] | undefined>(undefined)

interface NewConsumerProps {
  readonly view: View
  readonly act: (act: Action) => void
  readonly close: () => void
}

export function NewConsumer({ view, act, close }: NewConsumerProps) {
  const topics = topicsOf(view)
  const concepts = useConcepts()
  const does = useContext(StepInstructions) ?? []
  const [draft, setDraft] = useState<Draft>({
    ...DEFAULT_POLL_SETTINGS,
    group: suggestedGroup(does, view),
    topic: topics[0] ?? '',
    commits: 'after',
    onlyCommitted: true,
    protocol: 'classic',
    startsAt: 'earliest',
    worksAside: false,
  })
  const change = (what: Partial<Draft>): void => setDraft((now) => ({ ...now, ...what }))
  const add = (event: Event): void => {
    event.preventDefault()
    act({ do: 'consume', name: nextName('consumer', view), ...draft })
    close()
  }
  return (
    <form class="settings" onSubmit={add}>
      <h3>{t`New consumer`}</h3>
      <label>
        {concepts.has('groups') ? t`Group (group.id)` : t`Application`}
        <input
          class="field"
          name="group"
          {...AS_TYPED}
          value={draft.group}
          pattern="[\w.\-]+"
          maxLength={100}
          required
          onInput={({ currentTarget }) => change({ group: currentTarget.value.trim() })}
        />
      </label>
      {topics.length > 1 && (
        <Choice
          label={t`Topic`}
          name="reads"
          value={draft.topic}
          choose={(topic) => change({ topic })}
        >
          {topics.map((name) => [name, name])}
        </Choice>
      )}
      <Shown with="commits">
        <Choice
          label={t`Commit offsets`}
          name="commits"
          value={draft.commits}
          choose={(commits) => change({ commits: commits as CommitStrategy })}
        >
          {commitChoices()}
        </Choice>
        <WorkTime {...{ draft, change }} />
      </Shown>
      {concepts.has('tuning') && <MoreSettings {...{ draft, change }} />}
      <button type="submit" class="button main" data-act="consume" disabled={topics.length === 0}>
        {t`Add`}
      </button>
    </form>
  )
}

function commitChoices(): [CommitStrategy, string][] {
  return [
    ['after', t`after processing`],
    ['before', t`before processing`],
    ['by time', t`automatically (auto commit)`],
    ['never', t`never`],
  ]
}

interface FieldsProps<Fields> {
  readonly draft: Fields
  readonly change: (what: Partial<Fields>) => void
}

function MoreSettings({ draft, change }: FieldsProps<Draft>) {
  return (
    <details
      onToggle={({ currentTarget }) =>
        currentTarget.closest('form')!.scrollIntoView({ block: 'nearest' })
      }
    >
      <summary>{t`More settings`}</summary>
      <div class="settings">
        <Choice
          label="auto.offset.reset"
          name="starts-at"
          value={draft.startsAt}
          choose={(startsAt) => change({ startsAt: startsAt as 'latest' })}
        >
          {['earliest', 'latest'].map((name) => [name, name])}
        </Choice>
        <Choice
          label="isolation.level"
          name="isolation"
          value={draft.onlyCommitted ? 'read_committed' : 'read_uncommitted'}
          choose={(level) => change({ onlyCommitted: level === 'read_committed' })}
        >
          {['read_committed', 'read_uncommitted'].map((name) => [name, name])}
        </Choice>
        <PollLimits {...{ draft, change }} />
        <Choice
          label={t`Partitions assigned by`}
          name="protocol"
          value={draft.protocol}
          choose={(protocol) => change({ protocol: protocol as 'consumer' })}
        >
          {[
            ['classic', t`a member (classic)`],
            ['consumer', t`the coordinator`],
          ]}
        </Choice>
        <label class="box">
          <input
            type="checkbox"
            name="aside"
            checked={draft.worksAside}
            onChange={() => change({ worksAside: !draft.worksAside })}
          />{' '}
          {t`processes asynchronously`}
        </label>
      </div>
    </details>
  )
}

function WorkTime({ draft, change }: FieldsProps<PollSettings>) {
  const times = [...new Set([...WORK_MS, draft.workMs])].toSorted((a, b) => a - b)
  return (
    <Choice
      label={t`Processing time per record`}
      name="work-ms"
      value={String(draft.workMs)}
      choose={(ms) => change({ workMs: Number(ms) })}
    >
      {times.map((ms) => [String(ms), `${ms / 1000} s`])}
    </Choice>
  )
}

function PollLimits({ draft, change }: FieldsProps<PollSettings>) {
  return (
    <>
      <Count
        label="max.poll.records"
        name="poll-records"
        max={9999}
        value={draft.pollRecords}
        set={(pollRecords) => change({ pollRecords })}
      />
      <Count
        label="max.poll.interval.ms"
        name="poll-interval"
        max={999_999}
        value={draft.pollIntervalMs}
        set={(pollIntervalMs) => change({ pollIntervalMs })}
      />
    </>
  )
}

interface GroupFormProps extends Omit<NewConsumerProps, 'view'> {
  readonly group: string
  /** The settings of one running consumer in the group, or undefined if none is running. */
  readonly pace: PollSettings | undefined
}

export function GroupForm({ group, pace, act, close }: GroupFormProps) {
  // Send only the changed fields, because the consumers' other settings may differ.
  const [changes, setChanges] = useState<Partial<PollSettings>>({})
  const change = (what: Partial<PollSettings>): void => setChanges((now) => ({ ...now, ...what }))
  const does = (what: Action) => (event: Event) => {
    event.preventDefault()
    act(what)
    close()
  }
  const draft = pace && { ...pace, ...changes }
  return (
    <form class="settings" onSubmit={does({ do: 'tune', group, ...changes })}>
      <h3>{t`All consumers in group ${group}`}</h3>
      {draft !== undefined && (
        <>
          <WorkTime {...{ draft, change }} />
          <PollLimits {...{ draft, change }} />
          <button type="submit" class="button main" data-act="tune">
            {t`Apply`}
          </button>
        </>
      )}
      <p class="client-acts">
        <button
          type="button"
          class="button"
          data-act="dismiss"
          disabled={pace === undefined}
          onClick={does({ do: 'dismiss', group })}
        >
          {t`Close all`}
        </button>
        <button
          type="button"
          class="button"
          data-act="rewind"
          title={t`Reset the group's committed offsets to the earliest offsets`}
          onClick={does({ do: 'rewind', group })}
        >
          {t`Reset offsets`}
        </button>
      </p>
    </form>
  )
}

type SeekFormProps = Omit<NewConsumerProps, 'view'> & Pick<ClientRow, 'name' | 'reads'>

export function SeekForm({ name, reads, act, close }: SeekFormProps) {
  const [partition, setPartition] = useState('')
  const seek = (event: Event): void => {
    event.preventDefault()
    const typed = new FormData(event.target as HTMLFormElement).get('seek-to') as string
    const to = typed.replace(new RegExp(`^${TYPED_SEEK_TARGET}$`), '$1')
    act({ do: 'seek', name, to, ...(partition && { partition }) })
    close()
  }
  if (Object.keys(reads).length === 0) return <p>{t`no partition assigned`}</p>
  return (
    <form class="settings" onSubmit={seek}>
      <label>
        {t`Offset or time`} (0, 22:13:25.500, earliest, latest)
        <input class="field" name="seek-to" {...AS_TYPED} pattern={TYPED_SEEK_TARGET} required />
      </label>
      <Choice label={t`Partition`} name="seek-in" value={partition} choose={setPartition}>
        {[['', t`all assigned`], ...Object.keys(reads).map((one) => [one, one])]}
      </Choice>
      <button type="submit" class="button main" data-act="seek">{t`Apply`}</button>
    </form>
  )
}
