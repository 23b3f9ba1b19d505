// The page of one topic, with tabs for its records, log, groups, clients and settings, and a menu
// of actions.
import { useState } from 'preact/hooks'
import type { Decoders, TopicInfo, FullRecord } from '../../contract.ts'
import { lossWarning } from '../../own-topics.ts'
import { navigate, pathTo } from '../routing.ts'
import { topicVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { useDecoders } from '../records/decoder-dialog.tsx'
import { Confirm, Failure } from '../components/dialog.tsx'
import { ExportDialog } from '../records/export-dialog.tsx'
import { TopicClients } from '../flow/details.tsx'
import { briefCount, count, plural, size } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { ImportDialog } from '../produce/import-dialog.tsx'
import { EmptyDialog } from './empty-dialog.tsx'
import { LogView } from './log-view.tsx'
import { Menu } from '../components/menu.tsx'
import { NewTopicDialog } from './new-topic.tsx'
import { PartitionsDialog } from './partitions-dialog.tsx'
import { ProduceDialog } from '../produce/produce-dialog.tsx'
import { RecordsView } from '../records/records-view.tsx'
import { SettingsView } from '../components/settings-view.tsx'
import { TopicGroups } from './topic-groups.tsx'

const POLL_INTERVAL_MS = 2000
const TABS = {
  records: 'Records',
  log: 'Log',
  groups: 'Groups',
  clients: 'Clients',
  settings: 'Settings',
} as const

type OpenDialog =
  | {
      readonly what: 'produce'
      readonly like: FullRecord | undefined
      readonly to: string | undefined
    }
  | { readonly what: 'export' | 'import' | 'grow' | 'clone' | 'empty' | 'delete' }

interface TopicPageProps {
  readonly topic: string
  readonly tab: string
  readonly query: URLSearchParams
}

export function TopicPage({ topic, tab, query }: TopicPageProps) {
  const polled = usePolled('topic', POLL_INTERVAL_MS, (stop) => callApi('topic', { topic }, stop))
  const { response: facts, last, error } = polled
  const [dialog, setDialog] = useState<OpenDialog>()
  const [reloadCount, setReloadCount] = useState(0)
  const [produceCount, setProduceCount] = useState(0)
  const [decoders, setDecoders] = useDecoders(topic)
  const canChange = useCanChange()
  const produce = (like?: FullRecord, to?: string): void => {
    if (canChange) setDialog({ what: 'produce', like, to })
  }
  const done = (): void => {
    setDialog(undefined)
    if (dialog?.what === 'produce') setProduceCount(produceCount + 1)
    polled.reload()
  }
  const reload = (): void => setReloadCount((before) => before + 1)
  return (
    <section class="page">
      <header class="bar">
        <h1 class="topic-name" title={topic}>
          <a href={pathTo('topics')}>Topics</a> <span class="faint">/</span> {topic}
        </h1>
        <Summary facts={facts} />
        <span class="grow" />
        {canChange ? (
          <button class="button main" title="Produce a record (P)" onClick={() => produce()}>
            Produce
          </button>
        ) : null}
        <Menu
          label="More"
          items={[
            ['Export records…', () => setDialog({ what: 'export' })],
            ...(canChange
              ? ([
                  ['Import records…', () => setDialog({ what: 'import' })],
                  ['Add partitions…', () => setDialog({ what: 'grow' })],
                  ['Clone topic…', () => setDialog({ what: 'clone' })],
                  ['Delete all records…', () => setDialog({ what: 'empty' })],
                  ['Delete topic…', () => setDialog({ what: 'delete' })],
                ] as const)
              : []),
          ]}
        />
      </header>
      <Tabs topic={topic} tab={tab} />
      {tab === 'records' ? null : <Failure error={error} />}
      {tab === 'log' ? (
        <LogView topic={topic} facts={facts} />
      ) : tab === 'groups' ? (
        <TopicGroups topic={topic} />
      ) : tab === 'clients' ? (
        <TopicClients topic={topic} />
      ) : tab === 'settings' ? (
        <SettingsView of={{ topic }} topicVersion={last && topicVersion(last)} query={query} />
      ) : (
        <RecordsView
          {...{ topic, facts, error, query, produce, decoders, setDecoders }}
          {...{ reloadCount, produceCount }}
        />
      )}
      <TopicDialogs {...{ topic, facts: last, query, decoders, doing: dialog, done, reload }} />
    </section>
  )
}

function Tabs({ topic, tab }: Pick<TopicPageProps, 'topic' | 'tab'>) {
  return (
    <div class="tabs" role="navigation" aria-label="Topic">
      {Object.entries(TABS).map(([name, title]) => (
        <a
          key={name}
          href={pathTo('topics', topic, ...(name === 'records' ? [] : [name]))}
          aria-current={name === tab ? 'page' : undefined}
        >
          {title}
        </a>
      ))}
    </div>
  )
}

function Summary({ facts }: { readonly facts: TopicInfo | undefined }) {
  if (facts === undefined) return null
  const { partitions, policy } = facts
  const records = partitions.reduce((sum, { start, end }) => sum + end - start, 0)
  const bytes = partitions.reduce((sum, each) => sum + (each.bytes ?? 0), 0)
  const isPart = partitions.some(({ isUnknown }) => isUnknown)
  const known = `${isPart ? 'at least ' : ''}${briefCount(records)}`
  return (
    <span class="faint summary" title={isPart ? undefined : count(records)}>
      {isPart && records === 0 ? 'unknown number of' : known} {records === 1 ? 'record' : 'records'}{' '}
      · {plural(partitions.length, 'partition')}
      {partitions.some((each) => each.bytes === null) ? '' : ` · ${size(bytes)}`}
      {policy === 'delete' ? '' : ` · ${policy}`}
    </span>
  )
}

interface TopicDialogsProps {
  readonly topic: string
  readonly facts: TopicInfo | undefined
  readonly query: URLSearchParams
  readonly decoders: Decoders
  readonly doing: OpenDialog | undefined
  readonly done: () => void
  /** Reloads the record list. */
  readonly reload: () => void
}

function TopicDialogs(props: TopicDialogsProps) {
  const { topic, facts, query, decoders, doing: dialog, done, reload } = props
  const partitions = facts?.partitions.length ?? 1
  const isInternal = facts?.isInternal === true
  const version = facts && topicVersion(facts)
  switch (dialog?.what) {
    case undefined:
      return null
    case 'produce': {
      const { like, to } = dialog
      return <ProduceDialog {...{ topic, partitions, decoders, like, to }} onClose={done} />
    }
    case 'export':
      return <ExportDialog {...{ topic, isInternal, query, decoders }} onClose={done} />
    case 'import':
      return facts === undefined ? null : (
        <ImportDialog topic={facts} onImported={reload} onClose={done} />
      )
    case 'grow':
      return facts === undefined ? null : <PartitionsDialog topic={facts} onClose={done} />
    case 'clone':
      return facts === undefined ? null : <NewTopicDialog like={facts} onClose={done} />
    case 'empty':
      return <EmptyDialog topic={topic} version={version} onEmptied={reload} onClose={done} />
    case 'delete':
      return (
        <Confirm
          title={`Delete ${topic}`}
          text="This permanently deletes the topic and all its records."
          warning={lossWarning(topic)}
          action="Delete topic"
          name={topic}
          onClose={done}
          version={version}
          run={async (seen) => {
            await callApi('deleteTopic', { topic, seen })
            navigate(pathTo('topics'))
          }}
        />
      )
  }
}
