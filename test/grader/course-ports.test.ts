import { expect, test } from 'vitest'
import { reservePorts } from '../../src/grader/course/ports.ts'

test('checks that draw the same block get different ports before any broker listens', async () => {
  const reservations = [
    await reservePorts(3, 7),
    await reservePorts(1, 7),
    await reservePorts(3, 7),
  ]
  for (const { release } of reservations) release()
  expect(new Set(reservations.flatMap(({ ports }) => ports)).size).toBe(7)
})
