// The failure after which the page does not know what the server has done: the question may have
// reached it, and been carried out.

export class NoAnswer extends Error {
  constructor(cause?: unknown) {
    super(
      'The Samsa console server is not responding. Check that it is still running. This page ' +
        'reconnects automatically.',
      { cause },
    )
  }
}
