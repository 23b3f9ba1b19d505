// For `bun test`.
import { afterAll, beforeAll, beforeEach, setDefaultTimeout, test } from 'bun:test'
import { kafkaInHooks } from 'samsa/testing'
import { defineTests, OPTIONS } from './cases.mjs'

// The default of five seconds is too short on a busy machine.
setDefaultTimeout(120_000)
defineTests(test, kafkaInHooks({ first: beforeAll, each: beforeEach, last: afterAll }, OPTIONS))
