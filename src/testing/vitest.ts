// Public entry of samsa/testing/vitest.
import { afterAll, beforeAll, beforeEach } from 'vitest'
import { kafkaInHooks, type TestKafka, type UseKafkaOptions } from './index.ts'

export type { UseKafkaOptions } from './index.ts'

/**
 * Provides a Kafka broker for the tests of this file or describe block. The broker starts before
 * the first test and, by default, is reset before each one. Use the result only inside tests and
 * hooks.
 */
export function useKafka(options: UseKafkaOptions = {}): TestKafka {
  return kafkaInHooks({ first: beforeAll, each: beforeEach, last: afterAll }, options)
}
