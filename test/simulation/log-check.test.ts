// Tests the error messages of the simulation's check for record order.
import { expect, test } from 'vitest'
import { checkOrder } from '../../src/simulation/checks/log-check.ts'

test.each([
  ['1:0 1:1 1:1', 't-0: 1:1 is a duplicate or was never sent (nearby values: 1:1 1:1)'],
  ['1:1', 't-0: 1:0 is missing or out of order (nearby values: 1:1)'],
  ['1:0 2:0', 't-0: 1:1 is missing or out of order (nearby values: 1:0)'],
])('names the wrong value in %s', (values, message) => {
  expect(() => checkOrder('t-0', values.split(' '), { id: 1, sent: 2 })).toThrow(message)
})
