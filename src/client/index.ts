// The entry point of Samsa's internal Kafka client, which the commands and add-ons use.
export { createAbortedFilter, outcomeOf } from './fetch/aborted.ts'
export { Coordinator, coordinatorOf } from './connection/coordinator.ts'
export type { Assignor } from './consumer/assignor.ts'
export { Client, connectClient } from './client.ts'
export type { ClientOptions, ClusterMetadata, TopicMetadata } from './client.ts'
export { consume, EARLIEST, LAST_STABLE, LATEST, listOffsets } from './readers/consume.ts'
export type { ConsumedRecord, ConsumeOptions, StartingPoint } from './readers/consume.ts'
export { Consumer } from './consumer/consumer.ts'
export type { ConsumerOptions, PollOptions, TopicPartitionOffset } from './consumer/consumer.ts'
export { ConsumerProtocolMember } from './consumer/consumer-protocol-member.ts'
export type { ConsumerProtocolOptions } from './consumer/consumer-protocol-member.ts'
export {
  describeConsumerGroup,
  describeGroup,
  describeGroups,
  DescribeGroupError,
  groupTypeOf,
} from './admin/describe-groups.ts'
export type {
  DescribedGroup,
  DescribedMember,
  GroupType,
  TopicPartitions,
} from './admin/describe-groups.ts'
export { ClientError, hasCode, isRetriableError, KafkaError, NoOffset } from './errors.ts'
export { fetchBatches } from './fetch/fetch-batches.ts'
export type { FetchedBatches } from './fetch/fetch-request.ts'
export type { PolledPartition } from './fetch/fetcher.ts'
export { TopicFollower } from './readers/topic-follower.ts'
export { GroupMember, REBALANCE_ERRORS } from './consumer/group-member.ts'
export {
  commitOffsets,
  committedOffsets,
  describeForReset,
  committedOffsetsAndMetadata,
} from './admin/group-offsets.ts'
export type { OffsetAndMetadata, GroupOffsets } from './admin/group-offsets.ts'
export { Link } from './connection/link.ts'
export type { GroupProtocol, Topics } from './consumer/membership.ts'
export { readMerged } from './readers/merged.ts'
export type { PlacedRecord } from './readers/merged.ts'
export { type Partitioner, PARTITIONERS, partitionOfKey } from './partitioner.ts'
export { produce } from './producer/produce.ts'
export { isRecordError, Producer } from './producer/producer.ts'
export type { DeliveryCallback, ProducerOptions, ProducerRecord } from './producer/producer.ts'
export type { RecordBuffer } from './producer/record-buffer.ts'
export { RecordView } from './records/record-view.ts'
export { alterShareGroupOffsets, listShareGroupOffsets } from './admin/share-offsets.ts'
export type { StreamsTask, StreamsTopology } from './consumer/streams-group-member.ts'
export type { ResetTarget } from './admin/reset-target.ts'
export { targetOffsets } from './admin/target-offsets.ts'
export type { TargetOffset } from './admin/target-offsets.ts'
export { topicOffsets } from './admin/topic-offsets.ts'
export { TransactionalProducer } from './producer/transactional-producer.ts'
export type { TopicPartition } from './topic-partition.ts'
export type { OutgoingRecord, ProduceResult, ProduceOptions } from './producer/produce.ts'
