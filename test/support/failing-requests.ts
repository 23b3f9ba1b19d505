// Makes the requests of one API fail in every client of the process.
import { onTestFinished, vi } from 'vitest'
import { Link } from '../../src/client/index.ts'
import { PeerError } from '../../src/net/peer.ts'

/** Returns a function that ends the failures. They also end with the test. */
export function failRequests(
  apiName: string,
  error: Error = new PeerError('CONNECTION_LOST', `${apiName} failed`),
): () => void {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
  const { call } = Link.prototype
  const spy = vi.spyOn(Link.prototype, 'call').mockImplementation(function (this: Link, request) {
    return request.api.name === apiName ? Promise.reject(error) : call.call(this, request)
  })
  const restore = (): void => spy.mockRestore()
  onTestFinished(restore)
  return restore
}
