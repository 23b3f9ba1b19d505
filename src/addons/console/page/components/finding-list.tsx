// The findings on the Clients page: probable bugs in applications, each with its fix.
import type { ClientsInfo, Finding } from '../../contract.ts'
import type { FlowProblem } from '../../flow-contract.ts'
import { age, fullTime } from '../format.ts'
import { pathTo, pathToGroup, pathToOffset } from '../routing.ts'

export const FINDING_TITLES: Readonly<Record<Finding['kind'], string>> = {
  'two-partitioners': 'Two partitioners',
  'began-at-end': 'Began at the end',
  'mistyped-topic': 'Mistyped topic',
  'stuck-on-record': 'Stuck on a record',
  'too-slow': 'Too slow for its group',
  'commit-beyond-fetched': 'Commit beyond fetched records',
}

export function FindingList({ findings }: Pick<ClientsInfo, 'findings'>) {
  if (findings.length === 0) return null
  return (
    <section class="refusals findings" aria-label="Findings">
      <header>
        <h2>Findings</h2>
        <span class="faint">Probable bugs in applications</span>
      </header>
      <ul>
        {findings.map((finding, i) => (
          <Item key={i} of={finding} />
        ))}
      </ul>
    </section>
  )
}

function Item({ of }: { readonly of: ClientsInfo['findings'][number] }) {
  const { kind, message, fix, topic, group, timestamp, isResolved } = of
  return (
    <li class={isResolved ? 'usual' : ''}>
      <p class="refused-what">
        <strong>{FINDING_TITLES[kind]}</strong>
        {isResolved ? <span class="badge">Resolved</span> : null}
        {topic === undefined ? null : <a href={pathTo('topics', topic)}>{topic}</a>}
        {group === undefined ? null : (
          <a href={pathToGroup(group)}>
            <bdi>{group}</bdi>
          </a>
        )}
        <span class="grow" />
        <time class="faint" title={fullTime(timestamp)}>
          {age(Date.now() - timestamp)} ago
        </time>
      </p>
      <p>{message}</p>
      {isResolved ? null : (
        <p>
          <b>Fix:</b> {fix}
        </p>
      )}
      <RecordLink of={of} />
    </li>
  )
}

/** Links to the record that a group is stuck on. Other findings' offsets may have no record. */
export function RecordLink({
  of,
}: {
  readonly of: Pick<FlowProblem, 'kind' | 'topic' | 'partition' | 'offset'>
}) {
  const { kind, topic, partition, offset } = of
  if (!['stuck-on-record', 'repeated-record', 'stalled-group'].includes(kind)) return null
  if (topic === undefined || partition === undefined || offset === undefined) return null
  return (
    <p>
      <a href={pathToOffset(topic, partition, offset)}>
        Open the record at offset {offset} of {topic}-{partition}
      </a>
    </p>
  )
}
