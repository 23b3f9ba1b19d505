import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { accelerator } from '../../base/accelerator.ts'
import { avoidLoopbackPacing } from '../../src/net/congestion-control.ts'

test.each([
  ['127.0.0.1', 'bbr', 1],
  ['::1', 'bbr', 1],
  ['127.0.0.1', 'cubic', 0],
  ['0.0.0.0', 'bbr', 0],
  ['::', 'bbr', 0],
])('a listener on %s under %s is changed %i times', async (address, algorithm, times) => {
  const useReno = vi.spyOn(accelerator(), 'useReno')
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close(() => {}))
  onTestFinished(() => useReno.mockRestore())
  await once(server, 'listening')
  server.address = () => ({ address, family: '', port: 0 })
  avoidLoopbackPacing(server, algorithm)
  expect(useReno).toHaveBeenCalledTimes(times)
})
