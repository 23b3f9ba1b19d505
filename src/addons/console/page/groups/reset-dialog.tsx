// The dialog for resetting a group's offsets. It previews the change for each partition and then
// commits exactly those offsets.
import { useState } from 'preact/hooks'
import type { GroupInfo, OffsetChange, ResetPlan, ResetTarget } from '../../contract.ts'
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
  readonly topic: string
  readonly partition: string
  readonly name: TargetName
  readonly time: string
  readonly number: string
}

/**
 * Fetches the reset plan once the form is valid. It never returns the plan for an earlier state of
 * the form.
 */
function usePlan({ group, state }: GroupInfo, form: Form): Polled<ResetPlan | undefined> {
  const { topic, partition, name } = form
  const target = targetOf(name, name === 'time' ? form.time : form.number)
  const partitions = partition === '' ? null : [Number(partition)]
  // The group state is part of the key, so that a rejected plan is requested again when the last
  // member leaves.
  return usePolled(JSON.stringify([topic, partitions, target, state]), 0, async (signal) => {
    if (target === undefined || topic === '') return undefined
    return callApi('planReset', { group, topic, partitions, target }, signal)
  })
}

export function ResetDialog({ group: facts, onClose }: ResetProps) {
  const { group, offsets } = facts
  const [form, setForm] = useState<Form>(() => ({
    topic: offsets[0]?.topic ?? '',
    partition: '',
    name: 'earliest',
    time: localTime(Date.now() - 3_600_000),
    number: '0',
  }))
  const { response: plan, error: problem } = usePlan(facts, form)
  const changes = plan?.changes
  const { isBusy, error, start } = useAction(async () => {
    const after = changes!.map((each) => [each.partition, each.after] as const)
    await callApi('reset', { group, topic: form.topic, offsets: Object.fromEntries(after) })
    onClose()
  })
  const moved = changes?.filter(({ before, after }) => before !== after).length ?? 0
  const set = (changed: Partial<Form>): void => setForm({ ...form, ...changed })
  return (
    <Dialog title={`Reset offsets of ${group}`} onClose={onClose} isWide>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          if (moved > 0) start()
        }}
      >
        <Scope form={form} set={set} offsets={offsets} />
        <Target form={form} set={set} />
        <Failure error={problem ?? error} />
        {plan === undefined ? null : <SkippedPartitions plan={plan} />}
        {changes === undefined || changes.length === 0 ? null : <Preview changes={changes} />}
        <footer>
          <button type="button" class="button" onClick={onClose}>
            Cancel
          </button>
          <button class="button main" disabled={isBusy || moved === 0}>
            <span class="clipped">
              {moved > 0
                ? `Reset ${plural(moved, 'partition')} of ${form.topic}`
                : changes === undefined
                  ? 'Reset'
                  : 'No changes'}
            </span>
          </button>
        </footer>
      </form>
    </Dialog>
  )
}

interface PartProps {
  readonly form: Form
  readonly set: (changes: Partial<Form>) => void
}

function Scope({ form, set, offsets }: PartProps & { offsets: GroupInfo['offsets'] }) {
  const topics = [...new Set(offsets.map(({ topic }) => topic))]
  const own = offsets.filter(({ topic }) => topic === form.topic)
  return (
    <div class="beside">
      <label class="stacked grow">
        <span>Topic</span>
        <input
          class="field mono"
          list="reset-topics"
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

function SkippedPartitions({ plan: { withoutOffset, leaderless } }: { readonly plan: ResetPlan }) {
  const reasons = [
    [withoutOffset, 'the group has no committed offset to shift from'],
    [leaderless, 'no leader is available'],
  ] as const
  return reasons
    .filter(([partitions]) => partitions.length > 0)
    .map(([partitions, why]) => (
      <p key={why} class="notice warn" role="status">
        {partitionNames(partitions)} {partitions.length === 1 ? 'is' : 'are'} skipped: {why}.
      </p>
    ))
}

function Preview({ changes }: { readonly changes: readonly OffsetChange[] }) {
  return (
    <div class="preview">
      <table>
        <thead>
          <tr>
            <th class="number">Partition</th>
            <th class="number">Current offset</th>
            <th class="number">New offset</th>
            <th class="number">New lag</th>
          </tr>
        </thead>
        <tbody>
          {changes.map(({ partition, before, after, end, note }) => (
            <tr key={partition} class={before === after ? 'same' : ''}>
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
