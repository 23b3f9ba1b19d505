// The public entry point of samsa/streams.
export type { Clock } from '../../../base/clock.ts'
export { ExactDecimal } from '../../../base/exact-decimal.ts'
export type { RecordHeader } from '../../../protocol/records/index.ts'
export { StreamsError, type StreamsErrorCode } from './errors.ts'
export type {
  Cancellable,
  DropReason,
  ProcessorContext,
  ProcessorSupplier,
  PunctuationType,
} from './processor.ts'
export type {
  AnyRecord,
  Change,
  ForwardedRecord,
  Headers,
  Receive,
  RecordMetadata,
  StreamRecord,
  Timestamp,
  Window,
  Windowed,
} from './record.ts'
export type { StepCounts } from './record-counts.ts'
export { type Serde, Serdes } from './serdes.ts'
export { type SchemaSerde, schemaSerde, type SchemaSerdeOptions } from './schema-serde.ts'
export { JoinWindows, SessionWindows, SlidingWindows, TimeWindows } from './windows.ts'
export { type Consumed, type ConsumedTable, StreamsBuilder } from './streams-builder.ts'
export type { TimestampExtractor, TopicNameExtractor, Topology } from './topology.ts'
export type { Filtered, KStream, Processed, Repartitioned } from './dsl/k-stream.ts'
export type { Branches } from './dsl/branches.ts'
export type { SerdeOptions } from './dsl/stage.ts'
export type { AsyncCall, AsyncOptions } from './dsl/async-calls.ts'
export type { KTable } from './dsl/k-table.ts'
export type { GlobalKTable } from './dsl/global-k-table.ts'
export type { KGroupedTable } from './dsl/k-grouped-table.ts'
export type {
  KGroupedStream,
  SessionWindowedKStream,
  TimeWindowedKStream,
} from './dsl/k-grouped-stream.ts'
export type {
  CogroupedKStream,
  SessionWindowedCogroupedKStream,
  TimeWindowedCogroupedKStream,
} from './dsl/cogrouped-k-stream.ts'
export type { StreamJoined } from './dsl/stream-join.ts'
export type { TableJoined } from './dsl/foreign-key-join.ts'
export { type BufferConfig, Suppressed } from './dsl/suppress.ts'
export type { Materialized, MaterializedAnew } from './dsl/materialized.ts'
export {
  type KeyValueStore,
  type ReadOnlyKeyValueStore,
  keyValueStoreBuilder,
} from './state/key-value-store.ts'
export {
  type ReadOnlySessionStore,
  type SessionStore,
  sessionStoreBuilder,
} from './state/session-store.ts'
export type {
  StateStore,
  StoreBuilder,
  StoreSerdes,
  ValueAndTimestamp,
} from './state/state-store.ts'
export {
  type ReadOnlyWindowStore,
  type WindowStore,
  windowStoreBuilder,
  type WindowStoreOptions,
} from './state/window-store.ts'
export type { ErrorPolicy } from './failure-policy.ts'
export {
  type TestInputRecord,
  type TestInputTopic,
  type TestOutputTopic,
  TopologyTestDriver,
  type TopologyTestDriverOptions,
} from './test-driver.ts'
export { KafkaStreams, type KafkaStreamsState } from './kafka-streams.ts'
export type { KafkaStreamsOptions } from './options.ts'
