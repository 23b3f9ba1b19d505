// The failure after which the page does not know what the server has done: the question may have
// reached it, and been carried out.

export class NoAnswer extends Error {
  constructor(cause?: unknown) {
    super('Samsa does not answer: was it stopped? The page goes on when it is back.', { cause })
  }
}
