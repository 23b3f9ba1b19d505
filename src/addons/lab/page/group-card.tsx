// The header of a consumer group: its coordinator, its lag, and its duplicate, skipped and
// out-of-order records.
import type { Action } from '../acts.ts'
import {
  consumersOf,
  offsetsPartitionOf,
  isAlive,
  lagOf,
  lagsOf,
  outcomeOf,
} from '../group-facts.ts'
import { t } from '../language.ts'
import type { View } from '../tables.ts'
import { GroupForm } from './consumer-form.tsx'
import { Popover } from './popover.tsx'
import { Shown, useConcepts } from './shown.tsx'

/** The lag at which the badge is highlighted. */
const HIGH_LAG = 5

interface GroupProps {
  readonly group: string
  readonly view: View
  readonly act: (act: Action) => void
}

export function GroupCard({ group, view, act }: GroupProps) {
  const concepts = useConcepts()
  const pace = consumersOf(view, group).findLast(isAlive)?.settings
  const coordinator = offsetsPartitionOf(view, group)?.leader ?? -1
  const lag = lagOf(view, group)
  const lags = [...lagsOf(view, group).values()]
  const { duplicates, missed, overtaken } = outcomeOf(view, group)
  return (
    <section class="group" data-group={group}>
      <h2>
        <span class="name">{concepts.has('groups') ? t`group ${group}` : group}</span>
        <Shown with="lag">
          <span class={`badge ${lag >= HIGH_LAG ? 'warn' : ''}`}>{t`lag ${lag}`}</span>
        </Shown>
        <Shown with="tuning">
          <Popover
            name={`group ${group}`}
            class="button icon"
            label="⋯"
            title={t`Actions for group ${group}`}
          >
            {(close) => <GroupForm {...{ group, pace, act, close }} />}
          </Popover>
        </Shown>
      </h2>
      <p class="signs">
        <Shown with="coordinator">
          <span class="faint">
            {coordinator < 0 ? t`no coordinator` : t`coordinator: node ${coordinator}`}
          </span>
        </Shown>
        {concepts.has('lag') && lags.length > 1 && (
          <span class="faint">{t`lag by partition: ${lags.join(', ')}`}</span>
        )}
        {duplicates > 0 && <span class="badge warn">{t`duplicates: ${duplicates}`}</span>}
        {missed > 0 && <span class="badge bad">{t`${missed} skipped`}</span>}
        {overtaken > 0 && <span class="badge bad">{t`${overtaken} out of order`}</span>}
      </p>
    </section>
  )
}
