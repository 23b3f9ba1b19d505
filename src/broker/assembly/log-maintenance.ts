// Creates the background tasks that maintain topic logs. Retention deletes old segments, the
// cleaner compacts logs, and a third task writes checkpoints and expires producer IDs.
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import { cleanerSettings } from '../partition/cleaner-settings.ts'
import { LogCleaner } from '../partition/log-cleaner.ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import { Retention } from '../partition/retention.ts'
import { PeriodicLogTasks } from '../partition/periodic-log-tasks.ts'
import type { BrokerEnvironment } from '../lifecycle/environment.ts'
import { maintenanceIntervals } from './upkeep-intervals.ts'

export interface LogMaintenanceOptions extends BrokerEnvironment {
  readonly partitions: ReplicaManager
  /** Returns the current configuration, including dynamic changes. */
  layers(): ConfigLayers
}

export interface LogMaintenance {
  readonly retention: Retention
  readonly cleaner: LogCleaner
  readonly upkeep: PeriodicLogTasks
  start(): void
  stop(): void
}

export function createLogMaintenance(options: LogMaintenanceOptions): LogMaintenance {
  const { config, scheduler } = options
  const touched = (partition: Partition): void => scheduler.dirty(partition)
  const retention = new Retention({
    ...options,
    touched,
    checkMs: config.get('log.retention.check.interval.ms'),
    initialDelayMs: config.get('log.initial.task.delay.ms'),
  })
  const cleaner = new LogCleaner({
    ...options,
    touched,
    settings: () => cleanerSettings(options.layers()),
    retain: (partitions) => retention.runInBackground('compacted', partitions),
  })
  const upkeep = new PeriodicLogTasks({
    ...options,
    producerIdExpirationMs: () => effectiveValue(options.layers(), 'producer.id.expiration.ms'),
    ...maintenanceIntervals(config),
  })
  const all = [upkeep, retention, cleaner]
  return {
    retention,
    cleaner,
    upkeep,
    start() {
      for (const part of all) part.start()
    },
    stop() {
      for (const part of all) part.stop()
    },
  }
}
