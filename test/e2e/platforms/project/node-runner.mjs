// For `node --test`. Deno's test runner implements node:test too.
import { test } from 'node:test'
import { useKafka } from 'samsa/testing/node'
import { defineTests, OPTIONS } from './cases.mjs'

defineTests(test, useKafka(OPTIONS))
