// Warns that a list of groups or transactions may be incomplete because a coordinator is down.
import { callApi } from '../api-client.ts'
import { usePolled } from '../hooks.ts'

const POLL_INTERVAL_MS = 5000

/** `isComplete` is false until it is known that no coordinator is missing. */
export function useCoordinators(of: 'groups' | 'transactions') {
  const { response } = usePolled(of, POLL_INTERVAL_MS, (signal) => {
    return callApi('missingCoordinators', { of }, signal)
  })
  const notice = (
    <p class="notice warn" role="status">
      Some {of} may be missing from this list, because a coordinator is unavailable.
    </p>
  )
  return { isComplete: response === 0, notice: response ? notice : null }
}
