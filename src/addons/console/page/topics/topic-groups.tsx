// The Groups tab of a topic, which lists the groups that consume it and their lag.
import { pathToGroup } from '../routing.ts'
import { callApi } from '../api-client.ts'
import { Failure } from '../components/dialog.tsx'
import { GroupState } from '../groups/group-state.tsx'
import { usePolled } from '../hooks.ts'
import { HeldBadge, LagValue } from '../groups/lag-value.tsx'
import { useCoordinators } from '../components/missing-coordinators.tsx'

const POLL_INTERVAL_MS = 2000

export function TopicGroups({ topic }: { readonly topic: string }) {
  const { response, error } = usePolled('groups', POLL_INTERVAL_MS, (signal) =>
    callApi('groupsOfTopic', { topic }, signal),
  )
  const { isComplete, notice } = useCoordinators('groups')
  if (isComplete && response?.length === 0) {
    return (
      <div class="empty">
        <p>No group has committed an offset for this topic.</p>
        <p>Consumers without a group, such as this console, are not listed.</p>
      </div>
    )
  }
  return (
    <div class="scroll">
      <Failure error={error} />
      {notice}
      <table>
        <thead>
          <tr>
            <th>Group</th>
            <th>State</th>
            <th class="number">Lag</th>
          </tr>
        </thead>
        <tbody>
          {(response ?? [])
            .toSorted((one, other) => (other.lag ?? -1) - (one.lag ?? -1))
            .map(({ group, state, ...lag }) => (
              <tr key={group}>
                <td>
                  <a href={pathToGroup(group)}>
                    <bdi>{group}</bdi>
                  </a>{' '}
                  <HeldBadge of={lag} />
                </td>
                <td>
                  <GroupState state={state} />
                </td>
                <td class="number">
                  <LagValue of={lag} />
                </td>
              </tr>
            ))}
        </tbody>
      </table>
    </div>
  )
}
