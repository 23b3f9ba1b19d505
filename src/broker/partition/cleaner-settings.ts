// Derives the log cleaner's settings from the broker configuration. All of these keys except
// log.cleaner.enable and samsa.decompressed.max.bytes can change while the broker runs.
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import type { CleanerLimits } from '../../../storage/cleaner/cleaner.ts'

export interface CleanerSettings {
  readonly enabled: boolean
  readonly backoffMs: number
  /** The limit for bytes read plus bytes written. */
  readonly maxBytesPerSecond: number
  readonly limits: CleanerLimits
}

const MIN_BUFFER_BYTES = 16 * 1024
const MAX_BUFFER_BYTES = 1024 * 1024

export function cleanerSettings(layers: ConfigLayers): CleanerSettings {
  // There is one cleaner, so the size is not divided by log.cleaner.threads. Half of the buffer
  // space is for reading and half for writing.
  const bufferBytes = effectiveValue(layers, 'log.cleaner.io.buffer.size') / 2
  return {
    enabled: effectiveValue(layers, 'log.cleaner.enable'),
    backoffMs: effectiveValue(layers, 'log.cleaner.backoff.ms'),
    maxBytesPerSecond: Math.max(1, effectiveValue(layers, 'log.cleaner.io.max.bytes.per.second')),
    limits: {
      mapBytes: effectiveValue(layers, 'log.cleaner.dedupe.buffer.size'),
      mapLoadFactor: effectiveValue(layers, 'log.cleaner.io.buffer.load.factor'),
      bufferBytes: Math.floor(Math.min(MAX_BUFFER_BYTES, Math.max(MIN_BUFFER_BYTES, bufferBytes))),
      maxDecompressedBytes: effectiveValue(layers, 'samsa.decompressed.max.bytes'),
    },
  }
}
