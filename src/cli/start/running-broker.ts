// The broker as `samsa start` sees it. Tests and the control port supply their own ways to start
// one.
import type { Logger } from '../../../base/logger.ts'
import type { RequestObserver } from '../../broker/handlers/dispatch/observer.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { Inquire } from '../../telemetry/inquiry.ts'
import type { Query, Reports } from '../../telemetry/report.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import type { Diagnostics } from './diagnostics.ts'

export interface RunningBroker {
  readonly listeners: readonly {
    readonly name: string
    readonly host: string
    readonly port: number
  }[]
  readonly nodeId: number
  /** The data directory, or null for an in-memory broker. */
  readonly dataDirectory: string | null
  readonly clusterId: string
  readonly startedInMs: number
  report?(query: Query): Promise<Reports[keyof Reports] | undefined>
  clientIds?(): string[]
  stop(options?: { readonly withAll?: boolean }): Promise<void>
}

export type StartBroker = (options: {
  readonly config: BrokerConfig
  readonly memory?: boolean
  readonly log: Logger
  failed(error: unknown): void
  readonly givenUp?: Promise<unknown>
  readonly telemetry?: Telemetry | undefined
  readonly observer?: RequestObserver | undefined
  readonly inquire?: Inquire
  readonly leniencies?: Diagnostics['leniencies']
}) => Promise<RunningBroker>
