// The types that describe a library workload: one job that Samsa's code and other libraries all do.
import type { Environment } from './environment.ts'
import type { Sample } from './worker.ts'

/** The implementations that can be measured. Each workload compares Samsa with some of the rest. */
export const SIDES = {
  samsa: 'Samsa',
  before: 'Samsa before',
  'kafka-streams': 'Kafka Streams',
  librdkafka: 'librdkafka',
  kafkajs: 'kafkajs',
  avsc: 'avsc',
  protobufjs: 'protobufjs',
  ajv: 'ajv',
} as const
export type Side = keyof typeof SIDES

export type Area = 'streams' | 'client' | 'schemas'

export interface Size {
  /** The input records of one run. Unset if a run lasts for a fixed time. */
  readonly records?: number
  readonly keys?: number
  /** The duration of one run. */
  readonly ms?: number
}

/** Runs the workload once on one side. Rejects if the output is wrong. */
export type Run = (side: Side) => Promise<Sample>

export interface LibraryWorkload {
  /** The name starts with the area, so that `--workload streams` can select a whole area. */
  readonly name: string
  readonly area: Area
  /** The title of the workload's rows in the report. */
  readonly label: string
  /** What a reader must know to judge a result. It is printed with each result. */
  readonly note: string
  readonly peers: readonly Side[]
  readonly size: Size
  /**
   * Consecutive workloads of one group run mostly the same code. They share their processes, so
   * that only the first of them needs the long warm-up.
   */
  readonly group: string
  /** Creates the input. */
  prepare(environment: Environment, size: Size): Promise<Run>
}
