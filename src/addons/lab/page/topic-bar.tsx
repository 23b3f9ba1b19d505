// Admin controls for creating topics and changing topic and broker configuration at runtime.
import { useRef, useState } from 'preact/hooks'
import { type Action, MAX_PARTITIONS } from '../acts.ts'
import { partitionsOf } from '../cluster-facts.ts'
import { t } from '../language.ts'
import type { View } from '../tables.ts'
import { AS_TYPED, Choice, Count } from './choice.tsx'
import { Popover } from './popover.tsx'
import { useConcepts } from './shown.tsx'
import { topicsOf } from './topics.ts'

const TOPIC_SETTINGS = [
  'min.insync.replicas',
  'cleanup.policy',
  'retention.ms',
  'retention.bytes',
  'segment.bytes',
  'delete.retention.ms',
  'min.cleanable.dirty.ratio',
  'max.message.bytes',
  'unclean.leader.election.enable',
]
const BROKER_SETTINGS = [
  'min.insync.replicas',
  'log.retention.ms',
  'log.segment.bytes',
  'message.max.bytes',
  'unclean.leader.election.enable',
]

interface BarProps {
  readonly view: View
  readonly act: (act: Action) => void
}

export function TopicBar({ view, act }: BarProps) {
  const topics = topicsOf(view)
  return (
    <div class="topic-bar" role="group" aria-label={t`Topics and settings`}>
      {topics.map((topic) => (
        <Popover key={topic} name={`settings ${topic}`} label={<TopicName {...{ topic, view }} />}>
          {(close) => (
            <>
              <Settings owner={topic} {...{ view, act, close }} />
              <Partitions {...{ topic, view, act, close }} />
            </>
          )}
        </Popover>
      ))}
      <Popover name="new topic" class="button plain" label={t`+ Topic`}>
        {(close) => <NewTopic {...{ act, close }} />}
      </Popover>
      <span class="room" />
      <Popover name="settings *" class="button plain" label={t`Broker settings`} side="end">
        {(close) => <Settings owner={null} {...{ view, act, close }} />}
      </Popover>
      <button
        type="button"
        class="button plain"
        data-act="clean"
        title={t`Run retention and compaction on all logs now`}
        onClick={() => act({ do: 'clean' })}
      >
        {t`Clean the logs`}
      </button>
    </div>
  )
}

function TopicName({ topic, view }: { readonly topic: string; readonly view: View }) {
  const count = partitionsOf(view, topic).length
  return (
    <>
      <b>{topic}</b>{' '}
      <span class="faint">{count === 1 ? t`1 partition` : t`${count} partitions`}</span>
    </>
  )
}

interface SettingsProps extends BarProps {
  /** The topic to configure, or null for all brokers. */
  readonly owner: string | null
  readonly close: () => void
}

function Settings({ owner, view, act, close }: SettingsProps) {
  const showsReplicas = useConcepts().has('replicas')
  const all = owner === null ? BROKER_SETTINGS : TOPIC_SETTINGS
  const known = all.filter((key) => showsReplicas || !/replicas|election/.test(key))
  const [name, setName] = useState(known[0]!)
  const [other, setOther] = useState('')
  const [value, setValue] = useState('')
  const valueField = useRef<HTMLInputElement>(null)
  const choose = (key: string): void => {
    setName(known.includes(key) ? key : '')
    setOther(key)
    valueField.current!.focus()
  }
  const set = (event: Event): void => {
    event.preventDefault()
    act({ do: 'set', topic: owner, name: name || other, value: value.trim() })
    close()
  }
  return (
    <form class="settings" onSubmit={set}>
      <h3>{owner === null ? t`Settings for all brokers` : t`Settings for topic ${owner}`}</h3>
      <Overrides {...{ owner, view, choose }} />
      <Choice label={t`Setting`} name="setting" value={name} choose={setName}>
        {[...known.map((one) => [one, one]), ['', t`other…`]]}
      </Choice>
      {name === '' && (
        <label>
          {t`Configuration key`}
          <input
            class="field mono"
            name="setting-name"
            {...AS_TYPED}
            pattern="[\w.\-]+"
            maxLength={100}
            required
            value={other}
            onInput={({ currentTarget }) => setOther(currentTarget.value)}
          />
        </label>
      )}
      <label>
        {t`Value`}
        <input
          class="field mono"
          name="setting-value"
          ref={valueField}
          {...AS_TYPED}
          required
          value={value}
          onInput={({ currentTarget }) => setValue(currentTarget.value)}
        />
      </label>
      <button type="submit" class="button main" data-act="set">
        {t`Set`}
      </button>
    </form>
  )
}

interface OverridesProps extends Pick<SettingsProps, 'owner' | 'view'> {
  readonly choose: (key: string) => void
}

function Overrides({ owner, view, choose }: OverridesProps) {
  const prefix = `${owner ?? '*'} `
  const chosen = [...view.settings].filter(([key]) => key.startsWith(prefix))
  if (chosen.length === 0) return <p class="faint">{t`No settings are overridden.`}</p>
  return (
    <dl>
      {chosen.map(([key, now]) => (
        <div key={key}>
          <dt class="mono">
            <button type="button" class="link" onClick={() => choose(key.slice(prefix.length))}>
              {key.slice(prefix.length)}
            </button>
          </dt>
          <dd class="mono">{now}</dd>
        </div>
      ))}
    </dl>
  )
}

interface PartitionsProps extends Omit<SettingsProps, 'owner'> {
  readonly topic: string
}

function Partitions({ topic, view, act, close }: PartitionsProps) {
  const [partitions, set] = useState(partitionsOf(view, topic).length)
  const grow = (event: Event): void => {
    event.preventDefault()
    act({ do: 'grow', topic, partitions })
    close()
  }
  return (
    <form class="settings partitions" onSubmit={grow}>
      <Count
        label={t`Partitions`}
        name="partitions"
        max={MAX_PARTITIONS}
        value={partitions}
        set={set}
      />
      <button type="submit" class="button" data-act="grow">
        {t`Apply`}
      </button>
    </form>
  )
}

interface NewTopicProps extends Pick<BarProps, 'act'> {
  readonly close: () => void
}

function NewTopic({ act, close }: NewTopicProps) {
  const [topic, setTopic] = useState('')
  const [partitions, setPartitions] = useState(1)
  const [replicas, setReplicas] = useState(3)
  const create = (event: Event): void => {
    event.preventDefault()
    act({ do: 'create', topic, partitions, replicas })
    close()
  }
  return (
    <form class="settings" onSubmit={create}>
      <h3>{t`New topic`}</h3>
      <label>
        {t`Name`}
        <input
          class="field"
          name="topic-name"
          {...AS_TYPED}
          pattern="[\w.\-]+"
          maxLength={100}
          required
          value={topic}
          onInput={({ currentTarget }) => setTopic(currentTarget.value)}
        />
      </label>
      <Count
        label={t`Partitions`}
        name="partitions"
        max={MAX_PARTITIONS}
        {...{ value: partitions, set: setPartitions }}
      />
      <Count
        label={t`Replication factor`}
        name="replicas"
        max={3}
        {...{ value: replicas, set: setReplicas }}
      />
      <button type="submit" class="button main" data-act="create">
        {t`Create`}
      </button>
    </form>
  )
}
