// The error for a request that got no response. The server may or may not have carried out the
// request.
import { UNKNOWN_OUTCOME } from '../contract.ts'

export class NoResponseError extends Error {
  /** `isChange` is true if the request would change the cluster. */
  constructor(cause?: unknown, isChange = false) {
    super(
      isChange
        ? `The Samsa console server did not respond. ${UNKNOWN_OUTCOME}`
        : 'The Samsa console server is not responding. Check that it is still running. This ' +
            'page reconnects automatically.',
      { cause },
    )
  }
}
