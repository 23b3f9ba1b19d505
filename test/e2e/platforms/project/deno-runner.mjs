// For `deno test`.
import { kafkaInHooks } from 'samsa/testing'
import { defineTests, OPTIONS } from './cases.mjs'

const { beforeAll, beforeEach, afterAll } = Deno.test
const kafka = kafkaInHooks({ first: beforeAll, each: beforeEach, last: afterAll }, OPTIONS)
defineTests(Deno.test, kafka)
