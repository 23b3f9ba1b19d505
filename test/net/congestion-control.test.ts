import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { accelerator } from '../../base/accelerator.ts'
import { LoopbackPacing } from '../../src/net/congestion-control.ts'
import { descriptorOf } from '../../src/net/scratch-socket.ts'

async function listenAs(address: string) {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close(() => {}))
  await once(server, 'listening')
  server.address = () => ({ address, family: '', port: 0 })
  return server
}

function spyOnReno() {
  const useReno = vi.spyOn(accelerator(), 'useReno')
  onTestFinished(() => useReno.mockRestore())
  return useReno
}

test.each([
  ['127.0.0.1', 'bbr', true],
  ['::1', 'bbr', true],
  ['127.0.0.1', 'cubic', false],
  ['0.0.0.0', 'bbr', false],
  ['::', 'bbr', false],
])(
  'a listener on %s under %s gets Reno at the first large response: %s',
  async (address, algorithm, isChanged) => {
    const useReno = spyOnReno()
    const server = await listenAs(address)
    const pacing = new LoopbackPacing(() => algorithm)
    pacing.add(server)
    expect(useReno).not.toHaveBeenCalled()
    pacing.avoid()
    pacing.avoid()
    expect(useReno.mock.calls).toEqual(isChanged ? [[descriptorOf(server)]] : [])
  },
)

test('changes a listener that is added later, and not one that has closed', async () => {
  const useReno = spyOnReno()
  const pacing = new LoopbackPacing(() => 'bbr')
  const closed = await listenAs('127.0.0.1')
  pacing.add(closed)
  await once(closed.close(), 'close')
  pacing.avoid()
  const later = await listenAs('127.0.0.1')
  pacing.add(later)
  pacing.avoid()
  expect(useReno.mock.calls).toEqual([[descriptorOf(later)]])
})
