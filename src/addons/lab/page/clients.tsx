// The cards for producers, consumers and stream applications next to the nodes.
import { useState } from 'preact/hooks'
import { type Action, DEFAULT_POLL_SETTINGS } from '../acts.ts'
import { groupsIn, isAlive, lagsOf, leadersLog, settingsOf } from '../group-facts.ts'
import { nextName } from '../instructions.ts'
import { PRODUCER } from '../cluster-facts.ts'
import { phrase, t, translated } from '../language.ts'
import { describeSeek } from '../seek.ts'
import type { ClientRow, View } from '../tables.ts'
import { Choice } from './choice.tsx'
import { NewConsumer, SeekForm } from './consumer-form.tsx'
import { Countdown } from './countdown.tsx'
import { GroupCard } from './group-card.tsx'
import { Popover } from './popover.tsx'
import { SteadyCard, DEFAULT_INTERVAL_MS } from './steady-card.tsx'
import { topicsOf } from './topics.ts'
import { Writer } from './writer.tsx'
import { Shown, useConcepts } from './shown.tsx'

const MAX_SEEN = 6

const DEFAULT_SETTINGS = {
  ...DEFAULT_POLL_SETTINGS,
  startsAt: 'earliest',
  onlyCommitted: true,
} as const

const STATES: Readonly<Record<string, string>> = {
  running: phrase('running'),
  joining: phrase('joining'),
  reading: phrase('reading'),
  working: phrase('processing'),
  'thrown out': phrase('poll timeout'),
  dead: phrase('down'),
  left: phrase('left'),
  open: phrase('open'),
  ending: phrase('ending'),
  committed: phrase('committed'),
  aborted: phrase('aborted'),
  failed: phrase('failed'),
}

interface ClientsProps {
  readonly view: View
  readonly act: (act: Action) => void
}

export function Producers({ view, act }: ClientsProps) {
  const topics = topicsOf(view)
  const others = [...view.clients].filter(
    ([id, { kind }]) => kind !== 'consumer' && Number(id) !== PRODUCER,
  )
  return (
    <div class="clients">
      <Writer view={view} act={act} />
      {others.map(([id, client]) =>
        client.flow === undefined ? (
          <ClientCard key={id} {...{ id, client, view, act }} />
        ) : (
          <SteadyCard key={id} flow={client.flow} {...{ id, topics, act }} />
        ),
      )}
      <MoreClients view={view} act={act} />
    </div>
  )
}

/** Renders the groups, newest first. Within each group, former members come last. */
export function Consumers({ view, act }: ClientsProps) {
  // A card that moved at its crash would put another consumer's button under the pointer.
  const isGone = (client: ClientRow): number =>
    Number(
      !isAlive(client) && view.groups.get(client.group ?? '')?.members[client.name] === undefined,
    )
  const clients = [...view.clients].toSorted(([, one], [, other]) => isGone(one) - isGone(other))
  return (
    <div class="clients groups">
      {groupsIn(view)
        .toReversed()
        .map((group) => (
          <div key={group} class="members">
            <GroupCard {...{ group, view, act }} />
            {clients
              .filter(([, client]) => client.group === group)
              .map(([id, client]) => (
                <ClientCard key={id} {...{ id, client, view, act }} />
              ))}
          </div>
        ))}
    </div>
  )
}

function MoreClients({ view, act }: ClientsProps) {
  const clients = [...view.clients.values()]
  const concepts = useConcepts()
  const [topic] = topicsOf(view)
  return (
    <div class="more-clients">
      <Shown with="consumers">
        <Popover name="consumer" label={t`+ Consumer`}>
          {(close) => <NewConsumer {...{ view, act, close }} />}
        </Popover>
      </Shown>
      <Shown with="streams">
        <Popover name="stream" class="button plain" label={t`+ Stream`}>
          {(close) => <NewStream {...{ view, act, close }} />}
        </Popover>
      </Shown>
      {concepts.has('transactions') && clients.every(({ name }) => name !== 'payment') && (
        <button
          type="button"
          class="button plain"
          data-act="begin payment"
          onClick={() => act({ do: 'begin', transaction: 'payment' })}
        >
          {t`+ Transaction`}
        </button>
      )}
      {concepts.has('groups') &&
        topic !== undefined &&
        clients.every(({ kind }) => kind !== 'steady') && (
          <button
            type="button"
            class="button plain"
            data-act="flow"
            onClick={() =>
              act({ do: 'flow', topic, everyMs: DEFAULT_INTERVAL_MS, hasHotKey: false })
            }
          >
            {t`+ Steady producer`}
          </button>
        )}
    </div>
  )
}

interface CardProps extends ClientsProps {
  readonly id: string
  readonly client: ClientRow
}

function ClientCard({ id, client, view, act }: CardProps) {
  const { name, kind, group, state, reads, seen, table, seeks = {} } = client
  const concepts = useConcepts()
  const lives = isAlive(client)
  const lags = group === null ? undefined : lagsOf(view, group)
  const labels = lives ? settingLabelsOf(client) : []
  const assigned = view.groups.get(group ?? '')?.members[name]
  const isIdle = lives && assigned?.length === 0
  const session = concepts.has('groups') ? view.timeouts.get(name) : undefined
  const poll = concepts.has('tuning') ? view.timeouts.get(`poll/${name}`) : undefined
  const isActive = state === 'reading' || state === 'joining'
  const status = isIdle && isActive ? t`idle` : translated(STATES[state] ?? state)
  return (
    <article class={`client ${kind} ${lives ? '' : 'gone'}`} data-client={name}>
      <h2>
        {name} <span class="place" data-place={id} />
        <span class={`state ${state.replace(' ', '-')}`}>{status}</span>
      </h2>
      {labels.length > 0 && <p class="reads">{labels.join(' · ')}</p>}
      {isIdle && <p class="reads">{t`no partition assigned`}</p>}
      {isBlocked(client, view) && (
        <p class="reads">read_committed: {t`blocked by an open transaction`}</p>
      )}
      {session !== undefined && <Countdown timeout={session} />}
      {session !== undefined && assigned !== undefined && assigned.length > 0 && (
        <p class="reads">{t`still has ${assigned.join(', ')}`}</p>
      )}
      {Object.entries(reads).map(([partition, next]) => (
        <p key={partition} class="reads">
          <span class="mono">{partition}</span>{' '}
          {concepts.has('lag')
            ? t`position ${next}, lag ${lags?.get(partition) ?? 0}`
            : t`position ${next}`}
          {seeks[partition] && !seeks[partition].isRevoked && (
            <b>{describeSeek(seeks[partition])}</b>
          )}
        </p>
      ))}
      {table !== null && lives && <Table rows={table} />}
      {seen.length > 0 && table === null && (
        <p class="seen">
          {seen.slice(-MAX_SEEN).map((value, i) => (
            <span key={i}>{value}</span>
          ))}
        </p>
      )}
      {kind === 'producer' && (
        <TransactionActions name={name} isOpen={state === 'open'} act={act} />
      )}
      {kind === 'consumer' && lives && concepts.has('groups') && (
        <ConsumerActions client={client} act={act} />
      )}
      {poll !== undefined && <Countdown timeout={poll} />}
    </article>
  )
}

/** Returns whether a consumer has reached an open transaction that it may not read. */
function isBlocked({ reads, settings, state }: ClientRow, view: View): boolean {
  if (state !== 'reading' || settings?.onlyCommitted !== true) return false
  return Object.entries(reads).some(([name, next]) => {
    const log = leadersLog(view, name)
    return log !== undefined && log.lastStable <= next && next < log.highWatermark
  })
}

/** Returns labels for the consumer's settings that differ from the lab's defaults. */
function settingLabelsOf(client: ClientRow): string[] {
  const { settings, protocol } = client
  if (settings === undefined) return []
  const commits = {
    after: [],
    before: [t`commits before processing`],
    'by time': [t`auto commit`],
    never: [t`never commits`],
  }
  const usual = settingsOf({ ...client, settings: { ...settings, ...DEFAULT_SETTINGS } })
  return [
    ...commits[settings.commits],
    ...(settings.workMs === DEFAULT_POLL_SETTINGS.workMs
      ? []
      : [t`${settings.workMs / 1000} s per record`]),
    ...(settings.worksAside === true ? [t`processes asynchronously`] : []),
    ...(protocol === 'consumer' ? [t`consumer protocol`] : []),
    ...Object.entries(settingsOf(client)).flatMap(([key, value]) =>
      usual[key] === value ? [] : [`${key}=${value}`],
    ),
  ]
}

function ConsumerActions({ client, act }: Pick<CardProps, 'client' | 'act'>) {
  const { name, reads, settings } = client
  return (
    <div class="client-acts">
      <button
        type="button"
        class="button"
        data-act={`leave ${name}`}
        title={t`Close the consumer cleanly, so that the group rebalances immediately`}
        onClick={() => act({ do: 'leave', name })}
      >
        {t`Leave`}
      </button>
      <button
        type="button"
        class="button danger"
        data-act={`crash ${name}`}
        title={t`Simulate a crash (kill -9): the consumer stops without notifying its group`}
        onClick={() => act({ do: 'crash', name })}
      >
        {t`Crash`}
      </button>
      {useConcepts().has('tuning') && settings !== undefined && (
        <Popover name={`seek ${name}`} label={t`Seek`}>
          {(close) => <SeekForm {...{ name, reads, act, close }} />}
        </Popover>
      )}
    </div>
  )
}

function Table({ rows }: { readonly rows: Readonly<Record<string, string>> }) {
  const all = Object.entries(rows)
  if (all.length === 0) return <p class="faint">{t`The table is empty.`}</p>
  return (
    <table class="stream-table">
      <tbody>
        {all.map(([key, value]) => (
          <tr key={key}>
            <th scope="row">{key}</th>
            <td>{value}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

interface TransactionProps extends Pick<ClientsProps, 'act'> {
  readonly name: string
  readonly isOpen: boolean
}

function TransactionActions({ name: transaction, isOpen, act }: TransactionProps) {
  const steps = isOpen ? (['commit', 'abort'] as const) : (['begin'] as const)
  return (
    <p class="client-acts">
      {steps.map((step) => (
        <button
          key={step}
          type="button"
          class="button"
          data-act={`${step} ${transaction}`}
          onClick={() => act({ do: step, transaction })}
        >
          {step === 'begin' ? t`Begin transaction` : step === 'commit' ? t`Commit` : t`Abort`}
        </button>
      ))}
    </p>
  )
}

interface NewProps extends ClientsProps {
  readonly close: () => void
}

function NewStream({ view, act, close }: NewProps) {
  const topics = topicsOf(view)
  const [from, setFrom] = useState(topics[0] ?? '')
  const [to, setTo] = useState(topics[1] ?? '')
  const [makes, setMakes] = useState<'sum' | 'count'>('sum')
  const start = (event: Event): void => {
    event.preventDefault()
    act({ do: 'stream', name: nextName('stream', view), from, to, makes })
    close()
  }
  const names = topics.map((name) => [name, name] as const)
  return (
    <form class="settings" onSubmit={start}>
      <h3>{t`New stream application`}</h3>
      <Choice
        label={t`Aggregation per key`}
        name="makes"
        value={makes}
        choose={(value) => setMakes(value as 'sum')}
      >
        {[
          ['sum', t`sum of values`],
          ['count', t`record count`],
        ]}
      </Choice>
      <Choice label={t`Input topic`} name="stream-from" value={from} choose={setFrom}>
        {names}
      </Choice>
      <Choice label={t`Output topic`} name="stream-to" value={to} choose={setTo}>
        {names}
      </Choice>
      {topics.length < 2 && (
        <p class="faint">{t`Create a second topic first, to use as the output topic.`}</p>
      )}
      <button
        type="submit"
        class="button main"
        data-act="stream"
        disabled={from === to || !topics.includes(to)}
      >
        {t`Start`}
      </button>
    </form>
  )
}
