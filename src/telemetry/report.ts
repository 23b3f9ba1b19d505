// What a node tells people who look at it, beside Kafka's protocol: questions and answers as plain
// JSON, for the console runs in another process.

export type Question =
  | { readonly about: 'refused' }
  | { readonly about: 'clients' }
  | { readonly about: 'metrics' }
  | { readonly about: 'programs' }
  | { readonly about: 'segments'; readonly topic: string }

export type QuestionAbout<About extends keyof Reports> = Extract<Question, { about: About }>

export interface Reports {
  readonly refused: RefusedReport
  readonly clients: ClientsReport
  readonly metrics: MetricsReport
  readonly programs: ProgramsReport
  readonly segments: SegmentsReport
}

/** Which program runs a node: `Samsa`, or such as `Apache Kafka 4.4.0`. The launcher of a cluster
 * answers for all of its nodes. */
export interface ProgramsReport {
  readonly nodes: readonly { readonly id: number; readonly program: string }[]
}

/** Only how many, for whoever asks again and again. */
export interface RefusedReport {
  /** Different refusals that say something to people. */
  readonly count: number
}

export interface MetricsReport {
  readonly nodeId: number
  readonly families: readonly MetricFamily[]
}

export interface ClientsReport {
  readonly nodeId: number
  /** Wall time, milliseconds: refusals are kept since then. */
  readonly startedAt: number
  /** Of the clock with which counts become rates. */
  readonly at: number
  readonly connections: readonly ConnectionReport[]
  readonly refusals: readonly Refusal[]
  readonly pushed: readonly PushedReport[]
}

export interface Refused {
  /** Kafka's name of the error; null: the connection was closed. */
  readonly error: string | null
  /** Of the error or, for a closed connection, the reason. */
  readonly message: string | null
  readonly api: string | null
  readonly version: number
  readonly subject: Subject
  readonly client: RefusedClient
  /** Clients go on by themselves: it is a part of how Kafka works. */
  readonly isUsual: boolean
}

export interface RefusedClient {
  readonly id: string | null
  readonly host: string
  /** As ApiVersions said: 'apache-kafka-java 4.4.0'. */
  readonly software: string | null
}

export interface Refusal extends Refused {
  readonly count: number
  /** Wall time, milliseconds. */
  readonly firstAt: number
  readonly lastAt: number
}

export interface Subject {
  readonly topic?: string
  readonly partition?: number
  readonly group?: string
  readonly transactionalId?: string
  /** A configuration resource, a user, a feature: whatever else the request was about. */
  readonly name?: string
}

export interface ConnectionReport {
  /** Unique on its node. */
  readonly id: number
  readonly clientId: string | null
  readonly software: string | null
  readonly host: string
  readonly port: number
  readonly listener: string
  /** null: the listener asks for no login. */
  readonly user: string | null
  readonly asked: readonly {
    readonly api: string
    readonly count: number
    readonly refused: number
    /** Mean time to the answer, milliseconds. */
    readonly ms: number | null
  }[]
}

/** Metrics that a client has pushed (KIP-714), in base64 and as compressed as they came. */
export interface PushedReport {
  readonly instanceId: string
  readonly clientId: string | null
  readonly software: string | null
  readonly host: string
  readonly at: number
  readonly compressionType: number
  readonly metrics: string
}

export interface MetricFamily {
  readonly name: string
  readonly type: 'counter' | 'gauge'
  readonly help: string
  readonly samples: readonly Sample[]
}

export type Labels = Readonly<Record<string, string | number>>
export type Sample = readonly [labels: Labels, value: number]

export interface SegmentsReport {
  readonly nodeId: number
  /** By partition, of those that the node has. */
  readonly partitions: Readonly<Record<number, PartitionSegments>>
}

export interface PartitionSegments {
  readonly isLeader: boolean
  readonly segments: readonly SegmentReport[]
}

export interface SegmentReport {
  readonly baseOffset: number
  readonly bytes: number
  /** Wall time of the last append, milliseconds. */
  readonly changedAt: number
}
