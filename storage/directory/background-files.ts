// The files that `samsa start` keeps for other commands in a data directory. None of them is a
// directory, because Apache Kafka rejects a subdirectory that is not a partition.

export const CONTROL_SOCKET = '.samsa-control'
/** Releases up to 0.12.0 kept the record's `lastAddress` in this file, which may be empty. */
export const LAST_ADDRESS = '.samsa-address'
/** Says where the broker is or was, as JSON. */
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

/** Lists the nodes in the directory of `samsa cluster`. */
export const CLUSTER_FILE = 'cluster.json'
