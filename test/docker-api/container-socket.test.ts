// Tests that a paused container holds back responses, such as that of a waiting Fetch request.
import { expect, test } from 'vitest'
import { ContainerSocket } from '../../src/docker-api/container-socket.ts'

test("keeps the order of held output, and the server's own pause", () => {
  const calls: string[] = []
  const address = { host: 'localhost', port: 1 }
  const socket = new ContainerSocket({
    id: 1,
    local: address,
    remote: address,
    unsent: 0,
    send: ([part], sent) => {
      calls.push(String(part))
      sent?.()
    },
    pause: () => undefined,
    resume: () => calls.push('resume'),
    end: () => calls.push('end'),
    destroy: () => undefined,
  })
  socket.freeze()
  socket.send([Buffer.from('first')], () => socket.end())
  socket.send([Buffer.from('second')])
  socket.resume()
  socket.pause()
  expect(calls).toEqual([])
  socket.thaw()
  expect(calls).toEqual(['first', 'second', 'end'])
})
