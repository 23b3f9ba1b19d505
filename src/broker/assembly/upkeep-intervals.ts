// Reads the configured intervals for checkpoints and producer ID expiration.
import type { BrokerConfig } from '../../config/load.ts'
import type { PeriodicLogTasksOptions } from '../partition/periodic-log-tasks.ts'

export function maintenanceIntervals(
  config: BrokerConfig,
): Pick<PeriodicLogTasksOptions, 'expirationCheckMs' | 'checkpointMs'> {
  return {
    expirationCheckMs: config.get('producer.id.expiration.check.interval.ms'),
    checkpointMs: [
      config.get('log.flush.offset.checkpoint.interval.ms'),
      config.get('log.flush.start.offset.checkpoint.interval.ms'),
      config.get('replica.high.watermark.checkpoint.interval.ms'),
    ],
  }
}
