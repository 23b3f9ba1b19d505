// Interrupts the requests of all clients, as if their process were killed.
import { vi } from 'vitest'
import { Link } from '../../../src/client/index.ts'

/**
 * Runs `work` like a process that is killed at the request for which `isFatal` returns true.
 * `isHandled` is whether that request still reaches the broker. Resolves with false if `work`
 * finishes first.
 */
export async function runUntilKilled(
  work: () => Promise<unknown>,
  isFatal: (api: string) => boolean,
  isHandled = true,
): Promise<boolean> {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
  const { call } = Link.prototype
  const pending: Promise<unknown>[] = []
  let isKilled = false
  const spy = vi.spyOn(Link.prototype, 'call').mockImplementation(async function (
    this: Link,
    request,
  ) {
    if (isKilled) throw new Error('killed')
    const isLast = request.api.name !== 'ApiVersions' && isFatal(request.api.name)
    isKilled = isLast
    const sent = !isLast || isHandled ? call.call(this, request) : undefined
    if (sent) pending.push(sent)
    if (!isLast) return sent
    await Promise.allSettled(pending)
    throw new Error('killed')
  })
  try {
    await work()
  } catch (error) {
    if (!isKilled) throw error
  } finally {
    spy.mockRestore()
  }
  return isKilled
}
