// The values with a special meaning in fields of Kafka's messages. ACL codes are in acls.ts.

/** The resource types of configuration requests and Config records. */
export const RESOURCE_TOPIC = 2
export const RESOURCE_BROKER = 4
export const RESOURCE_BROKER_LOGGER = 8
export const RESOURCE_CLIENT_METRICS = 16
export const RESOURCE_GROUP = 32

/** Samsa's own name of a broker resource. The ID of a group follows it (`serveInquiry`). */
export const EVICTION_PREVIEW = 'samsa-eviction-preview:'

/** Samsa's own name of a broker resource, for the advance of a fixture's clock. */
export const CLOCK_ADVANCE = 'samsa-clock-advance'

/** The topic of the KRaft metadata log. Its only partition is 0. */
export const METADATA_TOPIC = '__cluster_metadata'

/** The DescribeQuorum request for the metadata log. */
export const METADATA_LOG = {
  topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }],
}

/** The origin of a value in a DescribeConfigs response. */
export const CONFIG_SOURCE = {
  topic: 1,
  broker: 2,
  clusterDefault: 3,
  static: 4,
  default: 5,
  brokerLogger: 6,
  clientMetrics: 7,
  group: 8,
} as const

/** The operations of IncrementalAlterConfigs. */
export const CONFIG_OPERATION = { set: 0, delete: 1, append: 2, subtract: 3 } as const

/** The timestamps with which ListOffsets asks for the end and the start of a log. */
export const LATEST = -1
export const EARLIEST = -2
/** The replica ID of debugging tools. Any replica serves it, and beyond the high watermark. */
export const DEBUGGING_REPLICA = -2

/** FindCoordinator's key types. The key of share state is `group:topicId:partition`. */
export const COORDINATOR_TYPE = { group: 0, transaction: 1, share: 2 } as const

/** DescribeCluster's endpoint types. */
export const ENDPOINT_TYPE = { brokers: 1, controllers: 2 } as const
