// Tells the user which applications are connected to a broker whose data is about to be deleted.
import { joinShortened } from '../../../base/number-text.ts'
import { printable, startOf } from '../../../base/printable.ts'
import { isInternalClient } from '../../telemetry/own-clients.ts'

const MAX_LISTED_CLIENTS = 5
const MAX_NAME_LENGTH = 40

/** Returns '' if only Samsa's own components are connected. */
export function applicationsNotice(clientIds: readonly string[]): string {
  const ofApplications = clientIds.filter((id) => !isInternalClient(id))
  if (ofApplications.length === 0) return ''
  const names = ofApplications.map(
    (id) => printable(startOf(id, MAX_NAME_LENGTH)) || '(no client ID)',
  )
  return (
    `Applications are connected: ${joinShortened(names, MAX_LISTED_CLIENTS)}\n` +
    'Restart them afterwards. Transactional producers, and consumers with\n' +
    'group.protocol=consumer, fail when their broker has lost its data.\n'
  )
}
