// The dialog for resetting a group's offsets. It previews the change for each partition and then
// commits exactly those offsets.
import { useState } from 'preact/hooks'
import type { GroupInfo, ResetPlan, ResetTarget } from '../../contract.ts'
import { offsetsVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { Dialog, Failure, useAction } from '../components/dialog.tsx'
import { count, localTime, partitionNames, plural, ZONE_NAME } from '../format.ts'
import { type Polled, usePolled } from '../hooks.ts'
import { PartitionField } from '../components/partition-field.tsx'

interface ResetProps {
  readonly group: GroupInfo
  readonly onClose: () => void
}

const TARGETS = {
  earliest: 'Earliest offset',
  latest: 'Latest offset (new records only)',
  time: 'Timestamp',
  offset: 'Specific offset',
  shift: 'Shift by a number of offsets',
} as const

type TargetName = keyof typeof TARGETS

interface Form {
  /** Empty for all topics of the group. */
  readonly topic: string
  readonly partition: string
  readonly name: TargetName
  readonly time: string
  readonly number: string
}

type TopicPlan = ResetPlan & { readonly topic: string }

function topicsOf({ offsets }: GroupInfo): string[] {
  return [...new Set(offsets.filter(({ isDeleted }) => !isDeleted).map(({ topic }) => topic))]
}

/**
 * Fetches the plan for each topic once the form is valid. It never returns the plans for an earlier
 * state of the form.
 */
function usePlans(facts: GroupInfo, form: Form): Polled<TopicPlan[] | undefined> {
  const { group, state } = facts
  const { partition, name } = form
  const topics = form.topic === '' ? topicsOf(facts) : [form.topic]
  const target = targetOf(name, name === 'time' ? form.time : form.number)
  const partitions = partition === '' ? null : [Number(partition)]
  // The group state is part of the key, so that a rejected plan is requested again when the last
  // member leaves.
  return usePolled(JSON.stringify([topics, partitions, target, state]), 0, async (signal) => {
    if (target === undefined || topics.length === 0) return undefined
    const plans: TopicPlan[] = []
    for (const topic of topics) {
      const plan = await callApi('planReset', { group, topic, partitions, target }, signal)
      plans.push({ ...plan, topic })
    }
    return plans
  })
}

export function ResetDialog({ group: facts, onClose }: ResetProps) {
  const { group } = facts
  const [form, setForm] = useState<Form>(() => ({
    topic: topicsOf(facts).length === 1 ? topicsOf(facts)[0]! : '',
    partition: '',
    name: 'earliest',
    time: localTime(Date.now() - 3_600_000),
    number: '0',
  }))
  const { response: plans, error: problem } = usePlans(facts, form)
  const planned = plans?.filter(({ changes }) => changes.length > 0) ?? []
  const { isBusy, error, start } = useAction(async () => {
    const topics = planned.map(({ topic, changes }) => ({
      topic,
      offsets: Object.fromEntries(changes.map(({ partition, after }) => [partition, after])),
    }))
    const shown = planned.flatMap(({ topic, changes }) =>
      changes.map(({ partition, before }) => ({ topic, partition, committed: before })),
    )
    await callApi('reset', { group, topics, seen: offsetsVersion(shown) })
    onClose()
  })
  const moved = planned.flatMap(({ topic, changes }) =>
    changes.filter(({ before, after }) => before !== after).map(() => topic),
  )
  const set = (changed: Partial<Form>): void => setForm({ ...form, ...changed })
  return (
    <Dialog title={`Reset offsets of ${group}`} onClose={onClose} isWide>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          if (moved.length > 0) start()
        }}
      >
        <Scope form={form} set={set} facts={facts} />
        <Target form={form} set={set} />
        <Failure error={problem ?? error} />
        {plans?.map((plan) => (
          <SkippedPartitions key={plan.topic} plan={plan} isNamed={plans.length > 1} />
        ))}
        {planned.length === 0 ? null : <Preview plans={planned} hasTopics={form.topic === ''} />}
        <footer>
          <button type="button" class="button" onClick={onClose}>
            Cancel
          </button>
          <button class="button main" disabled={isBusy || moved.length === 0}>
            <span class="clipped">{plans === undefined ? 'Reset' : actionOf(moved)}</span>
          </button>
        </footer>
      </form>
    </Dialog>
  )
}

/** `moved` has the topic of each partition whose offset changes. */
function actionOf(moved: readonly string[]): string {
  if (moved.length === 0) return 'No changes'
  const { size } = new Set(moved)
  const topics = size === 1 ? moved[0] : plural(size, 'topic')
  return `Reset ${plural(moved.length, 'partition')} of ${topics}`
}

interface PartProps {
  readonly form: Form
  readonly set: (changes: Partial<Form>) => void
}

function Scope({ form, set, facts }: PartProps & { readonly facts: GroupInfo }) {
  const topics = topicsOf(facts)
  const own = facts.offsets.filter(({ topic }) => topic === form.topic)
  return (
    <div class="beside">
      <label class="stacked grow">
        <span>Topic</span>
        <input
          class="field mono"
          list="reset-topics"
          placeholder="All topics"
          value={form.topic}
          spellcheck={false}
          onInput={(event) => set({ topic: event.currentTarget.value, partition: '' })}
        />
        <datalist id="reset-topics">
          {topics.map((each) => (
            <option key={each} value={each} />
          ))}
        </datalist>
      </label>
      <PartitionField
        partitions={own.map(({ partition }) => partition)}
        value={form.partition}
        whenNone="All"
        onChange={(partition) => set({ partition })}
      />
    </div>
  )
}

function Target({ form: { name, time, number }, set }: PartProps) {
  return (
    <div class="beside">
      <label class="stacked grow">
        <span>Reset to</span>
        <select
          class="field"
          value={name}
          onChange={(event) => set({ name: event.currentTarget.value as TargetName })}
        >
          {Object.entries(TARGETS).map(([each, text]) => (
            <option key={each} value={each}>
              {text}
            </option>
          ))}
        </select>
      </label>
      {name === 'time' ? (
        <label class="stacked">
          <span>Time ({ZONE_NAME})</span>
          <input
            class="field"
            type="datetime-local"
            step="1"
            max="9999-12-31T23:59"
            value={time}
            onInput={(event) => set({ time: event.currentTarget.value })}
          />
        </label>
      ) : name === 'offset' || name === 'shift' ? (
        <label class="stacked">
          <span>
            {name === 'offset' ? 'Offset' : 'Offsets to shift by (a negative number moves back)'}
          </span>
          <input
            class="field"
            type="number"
            value={number}
            onInput={(event) => set({ number: event.currentTarget.value })}
          />
        </label>
      ) : null}
    </div>
  )
}

function targetOf(name: TargetName, text: string): ResetTarget | undefined {
  if (name === 'earliest' || name === 'latest') return { to: name }
  if (name === 'time') {
    const time = Date.parse(text)
    // A partly typed year gives a time before 1970.
    return time >= 0 ? { to: 'time', time } : undefined
  }
  const value = Number(text)
  if (text === '' || !Number.isSafeInteger(value)) return undefined
  return name === 'offset' ? { to: 'offset', offset: value } : { to: 'shift', by: value }
}

function SkippedPartitions(props: { readonly plan: TopicPlan; readonly isNamed: boolean }) {
  const { topic, withoutOffset, leaderless } = props.plan
  const reasons = [
    [withoutOffset, 'the group has no committed offset to shift from'],
    [leaderless, 'no leader is available'],
  ] as const
  return reasons
    .filter(([partitions]) => partitions.length > 0)
    .map(([partitions, why]) => (
      <p key={why} class="notice warn" role="status">
        {partitionNames(partitions)}
        {props.isNamed ? ` of ${topic}` : ''} {partitions.length === 1 ? 'is' : 'are'} skipped:{' '}
        {why}.
      </p>
    ))
}

function Preview({
  plans,
  hasTopics,
}: {
  readonly plans: readonly TopicPlan[]
  readonly hasTopics: boolean
}) {
  const rows = plans.flatMap(({ topic, changes }) => changes.map((each) => ({ ...each, topic })))
  return (
    <div class="preview">
      <table>
        <thead>
          <tr>
            {hasTopics ? <th>Topic</th> : null}
            <th class="number">Partition</th>
            <th class="number">Current offset</th>
            <th class="number">New offset</th>
            <th class="number">New lag</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ topic, partition, before, after, end, note }) => (
            <tr key={`${topic} ${partition}`} class={before === after ? 'same' : ''}>
              {hasTopics ? <td>{topic}</td> : null}
              <td class="number">{partition}</td>
              <td class="number">{before === null ? '–' : count(before)}</td>
              <td class="number">
                <strong>{count(after)}</strong>
              </td>
              <td class="number">
                {count(end - after)}
                {note === undefined ? null : <div class="faint">{note}</div>}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
