// Tests the parts of the examples that their own tests and --verify do not reach.
import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { choosePort } from '../../../examples/lib/ports.ts'
import { generate } from '../../../examples/reviews/generator.js'
import { stablePort } from '../../support/port.ts'

test('takes another port if the usual one is busy or already chosen', async () => {
  const usual = await stablePort()
  const server = createServer().listen(usual, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const ports = [usual, await choosePort('A_PORT', usual), await choosePort('B_PORT', usual)]
  expect(new Set(ports).size).toBe(3)
})

test.each(['0', '65536', '80x'])('rejects the port %s', async (value) => {
  vi.stubEnv('A_PORT', value)
  onTestFinished(() => void vi.unstubAllEnvs())
  await expect(choosePort('A_PORT', 20_000)).rejects.toThrow(`Invalid value '${value}' for A_PORT`)
})

test('the page of reviews gets no test values as course names', () => {
  const courses = new Set(generate(200, 1).map(({ review }) => review.course))
  expect(courses.size).toBe(5)
  expect([...courses].join()).not.toMatch(/[<>"&]/)
})
