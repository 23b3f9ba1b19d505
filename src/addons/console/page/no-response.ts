// The error for a request that got no response. The server may or may not have carried out the
// request.

export class NoResponseError extends Error {
  constructor(cause?: unknown) {
    super(
      'The Samsa console server is not responding. Check that it is still running. This page ' +
        'reconnects automatically.',
      { cause },
    )
  }
}
