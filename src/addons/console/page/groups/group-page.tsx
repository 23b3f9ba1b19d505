// The page of one group, with its lag, offsets, members and assignments.
import { useEffect, useRef, useState } from 'preact/hooks'
import { Term } from '../../../ui/term.tsx'
import type { GroupInfo, GroupMemberInfo, GroupOffset } from '../../contract.ts'
import { navigate, pathTo, pathToOffset } from '../routing.ts'
import { offsetsVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { Confirm, Failure } from '../components/dialog.tsx'
import { GroupProblems } from '../flow/details.tsx'
import { age, count, plural } from '../format.ts'
import { GroupState } from './group-state.tsx'
import { usePolled } from '../hooks.ts'
import { type Sample, LineChart } from '../components/line-chart.tsx'
import { ResetDialog } from './reset-dialog.tsx'

const DELETE_WARNING =
  'This deletes the committed offsets. Consumers that use this group ID later will start as a ' +
  'new group.'

const POLL_INTERVAL_MS = 1000
const MAX_SAMPLES = 300

export function GroupPage({ group }: { readonly group: string }) {
  const { response, last, error, reload } = usePolled('group', POLL_INTERVAL_MS, (signal) =>
    callApi('group', { group }, signal),
  )
  const [dialog, setDialog] = useState<'reset' | 'delete'>()
  const canChange = useCanChange()
  const samples = useSamples(response)
  const done = (): void => {
    setDialog(undefined)
    reload()
  }
  return (
    <section class="page">
      <header class="bar">
        <h1 class="topic-name" title={group}>
          <a href={pathTo('groups')}>Groups</a> <span class="faint">/</span> <bdi>{group}</bdi>
        </h1>
        {response === undefined ? null : <GroupState state={response.state} />}
        <span class="grow" />
        {canChange && response !== undefined ? (
          <span class="actions">
            <button class="button" onClick={() => setDialog('reset')}>
              Reset offsets
            </button>
            <button class="button danger" onClick={() => setDialog('delete')}>
              Delete
            </button>
          </span>
        ) : null}
      </header>
      <div class="scroll group">
        <Failure error={error} />
        {response === undefined ? null : (
          <>
            <div class="figures">
              <Lag facts={response} />
              <LineChart name="Lag" samples={samples} />
              <p class="faint">
                {plural(response.members.length, 'member')} · <Term name="coordinator" /> node{' '}
                {response.coordinator}
                {response.assignor === '' ? '' : ` · ${response.assignor}`} · {response.type}
                <Epochs facts={response} />
              </p>
            </div>
            <Status facts={response} />
            <GroupProblems group={group} />
            <Offsets facts={response} />
            <Members facts={response} />
          </>
        )}
      </div>
      {dialog === 'reset' && last ? <ResetDialog group={last} onClose={done} /> : null}
      {dialog === 'delete' ? (
        <Confirm
          title={`Delete ${group}`}
          text={DELETE_WARNING}
          action="Delete group"
          onClose={done}
          version={last && offsetsVersion(last.offsets)}
          run={async (seen) => {
            await callApi('deleteGroup', { group, seen })
            navigate(pathTo('groups'))
          }}
        />
      ) : null}
    </section>
  )
}

function Lag({ facts: { lag, unknownLags, type, offsets } }: { readonly facts: GroupInfo }) {
  const isUnknown = lag === null
  const isLed = offsets.every(({ end, isDeleted }) => end !== null || isDeleted)
  const first = type === 'share' ? 'a record is acknowledged' : 'an offset is committed'
  const uncommitted = offsets
    .filter((row) => isLed && row.lag === null)
    .reduce((sum, { start, end }) => sum + (end ?? 0) - (start ?? 0), 0)
  const until = isLed ? first : 'its partitions have a leader'
  return (
    <p>
      <strong>{isUnknown ? '–' : `${unknownLags > 0 ? '≥ ' : ''}${count(lag)}`}</strong>{' '}
      <Term name="lag" />
      {isUnknown ? <span class="faint"> unknown until {until}</span> : null}
      {isUnknown || unknownLags === 0 ? null : (
        <span class="warned">
          {' '}
          (excluding {plural(unknownLags, 'partition')} with unknown lag
          {uncommitted > 0 ? `: up to ${plural(uncommitted, 'more record')}` : ''})
        </span>
      )}
    </p>
  )
}

/** A status that is a warning is shown among the group's problems, with its fix. */
function Status({ facts }: { readonly facts: GroupInfo }) {
  const { status } = facts
  if (status === undefined) return <BlockingTransactions facts={facts} />
  return status.isWarning ? null : <p class="notice held">{status.message}</p>
}

/**
 * Shows one notice for each transaction that blocks the group. Transactions that no coordinator
 * lists share one notice.
 */
function BlockingTransactions({ facts: { offsets } }: { readonly facts: GroupInfo }) {
  const holds = offsets.flatMap(({ heldBy }) => heldBy ?? [])
  const byId = new Map(holds.map((hold) => [hold.transactionalId, hold]))
  return (
    <>
      {Array.from(byId.values(), ({ transactionalId: id, startedAt }) => (
        <p key={id} class="notice warn held" role="status">
          This group is blocked by{' '}
          {startedAt === null ? (
            'an open transaction that no coordinator lists (it is hanging, or this user is ' +
            'not authorized to see it)'
          ) : (
            <>
              <a href={pathTo('transactions')}>
                the transaction of <bdi>{id}</bdi>
              </a>
              , which has been open for {age(Date.now() - startedAt)}
            </>
          )}
          . Consumers with read_committed resume when it is committed or aborted.
        </p>
      ))}
    </>
  )
}

/** Collects the most recent lag samples while the page is open. */
function useSamples(facts: GroupInfo | undefined): readonly Sample[] {
  const [, setCount] = useState(0)
  const samples = useRef<Sample[]>([])
  useEffect(() => {
    if (facts === undefined || facts.lag === null) return
    samples.current = [...samples.current, { at: Date.now(), value: facts.lag }]
    samples.current = samples.current.slice(-MAX_SAMPLES)
    setCount(samples.current.length)
  }, [facts])
  return samples.current
}

/** Shows the group and assignment epochs. Classic groups have neither. */
function Epochs({ facts: { epoch, assignmentEpoch } }: { readonly facts: GroupInfo }) {
  if (epoch === null) return null
  const isBehind = assignmentEpoch !== epoch
  return (
    <>
      {' · '}
      <Term name="group epoch">epoch</Term> {epoch}
      {isBehind ? `, assignment epoch ${assignmentEpoch}` : ''}
    </>
  )
}

function Offsets({ facts: { offsets, type } }: { readonly facts: GroupInfo }) {
  const max = offsets.reduce((max, { lag }) => Math.max(max, lag ?? 0), 1)
  if (offsets.length === 0) return <p class="empty">This group has no committed offsets yet.</p>
  return (
    <table>
      <thead>
        <tr>
          <th>Topic</th>
          <th class="number">Partition</th>
          <th class="number">
            {type === 'share' ? (
              <Term name="share-partition start offset">Start offset</Term>
            ) : (
              <Term name="committed offset">Committed offset</Term>
            )}
          </th>
          <th class="number">
            <Term name="log end offset">End offset</Term>
          </th>
          <th class="number">Lag</th>
          <th class="bar-cell wide-only" />
          <th class="wide-only">Consumer</th>
        </tr>
      </thead>
      <tbody>
        {offsets.map(
          ({ topic, partition, committed, start, end, isDeleted, lag, member, heldBy }) => (
            <tr key={`${topic} ${partition}`}>
              <td class="name">
                <a href={pathTo('topics', topic)}>{topic}</a>
              </td>
              <td class="number">{partition}</td>
              <td class="number">
                <Committed {...{ topic, partition, committed, lag }} />
                <Unread {...{ committed, start }} />
              </td>
              <td class="number">
                {end !== null ? count(end) : isDeleted ? 'deleted' : 'no leader'}
              </td>
              <td class="number">
                {lag === null ? '–' : count(lag)}
                {heldBy === undefined ? null : (
                  <div class="warned">blocked at {count(heldBy.offset)}</div>
                )}
              </td>
              <td class="bar-cell wide-only" aria-hidden="true">
                <span class="lag-bar" style={{ width: `${(100 * (lag ?? 0)) / max}%` }} />
              </td>
              <td class="faint name wide-only">
                <bdi>{member ?? ''}</bdi>
              </td>
            </tr>
          ),
        )}
      </tbody>
    </table>
  )
}

function Committed(props: Pick<GroupOffset, 'topic' | 'partition' | 'committed' | 'lag'>) {
  const { topic, partition, committed, lag } = props
  if (committed === null || !lag) return <>{committed === null ? '–' : count(committed)}</>
  return (
    <a
      href={pathToOffset(topic, partition, committed, false)}
      title="Show the records from this offset on"
    >
      {count(committed)}
    </a>
  )
}

function Unread({ committed, start }: Pick<GroupOffset, 'committed' | 'start'>) {
  if (committed === null || start === null || start <= committed) return null
  return <div class="warned">{count(start - committed)} deleted before being read</div>
}

function Members({ facts: { members, type } }: { readonly facts: GroupInfo }) {
  if (members.length === 0) return null
  const hasEpochs = type !== 'classic'
  return (
    <>
      <h2>
        <Term name="member">Members</Term>
      </h2>
      <table>
        <thead>
          <tr>
            <th>Client ID</th>
            <th>Host</th>
            <th>Assigned partitions</th>
            {hasEpochs ? <th class="number wide-only">Epoch</th> : null}
            <th class="wide-only">Member ID</th>
          </tr>
        </thead>
        <tbody>
          {members.map((member) => (
            <tr key={member.id}>
              <td class="name">
                <bdi>{member.clientId}</bdi>
                {hasEpochs && member.isClassic ? <span class="badge">classic</span> : null}
              </td>
              <td>{member.host}</td>
              <td>
                {textOf(member.reads) ?? 'none'}
                <Change text="Revoking:" topics={member.givesUp} />
                <Change text="Waiting for:" topics={member.waitsFor} />
              </td>
              {hasEpochs ? <td class="number wide-only">{member.epoch}</td> : null}
              <td class="faint mono name wide-only" title={member.id}>
                <bdi>{member.instanceId ?? member.id}</bdi>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}

type ReadTopics = GroupMemberInfo['reads']

function Change({ text, topics }: { readonly text: string; readonly topics: ReadTopics }) {
  const named = textOf(topics)
  return named === undefined ? null : <div class="faint">{`${text} ${named}`}</div>
}

function textOf(topics: ReadTopics): string | undefined {
  if (topics.length === 0) return undefined
  return topics.map((each) => `${each.topic} ${each.partitions.join(', ')}`).join('; ')
}
