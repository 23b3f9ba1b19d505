// Tests the parts of the examples that their own tests and --verify do not reach.
import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { withLocation } from '../../../examples/lib/errors.ts'
import { choosePort } from '../../../examples/lib/ports.ts'
import { generate } from '../../../examples/reviews/src/generator.ts'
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

test("prints an error with the project's stack frames, and prefers those of its cause", () => {
  const project = new URL('.', import.meta.url)
  const frame = (file: string) => `    at ${new URL(file, project).href}:3:7`
  const errorAt = (files: string[], cause?: unknown) =>
    Object.assign(new Error('failed', { cause }), { stack: files.map(frame).join('\n') })
  const cause = errorAt(['node_modules/samsa/task.js', 'topology.ts', '../other.js'])
  expect(withLocation(errorAt(['main.ts'], cause), project)).toBe(`failed\n${frame('topology.ts')}`)
  expect(withLocation(errorAt(['main.ts'], 'text'), project)).toBe(`failed\n${frame('main.ts')}`)
  expect(withLocation(errorAt([]), project)).toBe('failed')
})
