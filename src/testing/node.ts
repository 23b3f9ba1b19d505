// Public entry of samsa/testing/node, for Node's own test runner.
import { after, before, beforeEach } from 'node:test'
import { kafkaInHooks, type TestKafka, type UseKafkaOptions } from './index.ts'

export type { UseKafkaOptions } from './index.ts'

/**
 * Provides a Kafka broker for the tests of this file or describe block. The broker starts before
 * the first test and by default is reset before each one. Use the result only inside tests and
 * hooks.
 *
 * Call this after you have registered any hooks that disconnect clients. Hooks run in order, and
 * the broker should stop last.
 */
export function useKafka(options: UseKafkaOptions = {}): TestKafka {
  return kafkaInHooks({ first: before, each: beforeEach, last: after }, options)
}
