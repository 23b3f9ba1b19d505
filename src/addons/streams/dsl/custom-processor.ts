// Wraps the user's processors for `process` and `processValues`, and checks what they forward.
import { requireSynchronous } from '../arguments.ts'
import { isMissing, recordOf } from '../callback-results.ts'
import type { OperatorSupplier, ProcessorSupplier } from '../processor.ts'
import type { StreamRecord } from '../record.ts'
import { hasSameBytes, type Serde } from '../serdes.ts'

export function customProcessor<K, V, KR, VR>(
  create: ProcessorSupplier<K, V, KR, VR>,
): OperatorSupplier<K, V, KR, VR> {
  return (context) => {
    const receive = create({
      ...context,
      forward: (record, child) => context.forward(recordOf(record, context.timestamp()), child),
      schedule: (intervalMs, type, punctuator) =>
        context.schedule(intervalMs, type, requireSynchronous('schedule', punctuator)),
    })
    return requireSynchronous('a processor', receive)
  }
}

/**
 * Rejects a changed key, which would be aggregated in the wrong partition. A punctuator has no
 * current record, so it may forward any key, such as those of its store.
 */
export function withFixedKeys<K, V, VR>(
  create: OperatorSupplier<K, V, K, VR>,
  serde: Serde<K> | null,
): OperatorSupplier<K, V, K, VR> {
  const isSame = (one: K, other: K): boolean => {
    if (isMissing(one) || isMissing(other)) return isMissing(one) && isMissing(other)
    return serde === null ? Object.is(one, other) : hasSameBytes(serde, one, other)
  }
  return (context) => {
    let current: StreamRecord<K, V> | null = null
    const receive = create({
      ...context,
      forward(record, child) {
        if (current === null || isSame(record.key, current.key))
          return context.forward(record, child)
        throw new TypeError(
          'processValues cannot change the key. Forward { ...record, value }, or use process',
        )
      },
    })
    return (record) => {
      current = record
      try {
        receive(record)
      } finally {
        current = null
      }
    }
  }
}
