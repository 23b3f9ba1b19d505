// What the broker's configuration means to the log cleaner. The one place that knows which keys
// those are; all of them but log.cleaner.enable may change while the broker runs.
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import type { CleaningLimits } from '../../../storage/cleaner/cleaning.ts'

export interface CleanerSettings {
  readonly enabled: boolean
  readonly backoffMs: number
  /** Read and written together. */
  readonly maxBytesPerSecond: number
  readonly limits: CleaningLimits
}

const LEAST_BUFFER_BYTES = 16 * 1024
const MOST_BUFFER_BYTES = 1024 * 1024

export function cleanerSettings(layers: ConfigLayers): CleanerSettings {
  // One thread: log.cleaner.threads divides nothing. Half of the buffers reads, half writes.
  const bufferBytes = effectiveValue(layers, 'log.cleaner.io.buffer.size') / 2
  return {
    enabled: effectiveValue(layers, 'log.cleaner.enable'),
    backoffMs: effectiveValue(layers, 'log.cleaner.backoff.ms'),
    maxBytesPerSecond: Math.max(1, effectiveValue(layers, 'log.cleaner.io.max.bytes.per.second')),
    limits: {
      mapBytes: effectiveValue(layers, 'log.cleaner.dedupe.buffer.size'),
      mapLoadFactor: effectiveValue(layers, 'log.cleaner.io.buffer.load.factor'),
      bufferBytes: Math.floor(
        Math.min(MOST_BUFFER_BYTES, Math.max(LEAST_BUFFER_BYTES, bufferBytes)),
      ),
      maxDecompressedBytes: effectiveValue(layers, 'samsa.decompressed.max.bytes'),
    },
  }
}
