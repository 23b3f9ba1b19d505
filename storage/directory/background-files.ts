// The files that `samsa start` keeps for other commands in a data directory. None of them is a
// directory, because Apache Kafka rejects a subdirectory that is not a partition.

export const CONTROL_SOCKET = '.samsa-control'
/** The address at which a background broker has last listened. It is empty if no data is left. */
export const LAST_ADDRESS = '.samsa-address'
/** The broker's last ports and, while it runs, its addresses, as JSON. */
export const BROKER_RECORD = '.samsa-broker'
export const BROKER_LOG = 'samsa.log'
/** The older entries of samsa.log, which are moved here when it is rotated. */
export const PREVIOUS_BROKER_LOG = 'samsa.log.1'

export const BACKGROUND_FILES: readonly string[] = [
  CONTROL_SOCKET,
  LAST_ADDRESS,
  BROKER_RECORD,
  BROKER_LOG,
  PREVIOUS_BROKER_LOG,
  `${PREVIOUS_BROKER_LOG}.tmp`,
]
