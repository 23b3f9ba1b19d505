// Waiting for what the code under test does: bounded, and with a message that says what was there
// instead. A wait keeps the process alive, for a test that waits is not over.
import { keepAliveAlarm } from '../../base/clock.ts'

/** A wait was over before what it waited for had come. */
export class WaitTimeout extends Error {
  override readonly name = 'WaitTimeout'
  readonly code = 'WAIT_TIMEOUT'
}

export interface WaitOptions {
  /** Default: 4000, so that a test fails with this sentence before its runner gives up. */
  readonly timeoutMs?: number
  /** Gives up when aborted, such as that of a test which took too long. */
  readonly signal?: AbortSignal
}

const USUAL_TIMEOUT_MS = 4000
const LOOK_AGAIN_MS = 5

export class Patience {
  readonly timeoutMs: number
  isOver = false
  readonly #alarm: { cancel(): void }
  #ended: () => void = () => undefined
  readonly #signal: AbortSignal | undefined
  readonly #over = (): void => {
    this.isOver = true
    this.#ended()
  }

  constructor({ timeoutMs = USUAL_TIMEOUT_MS, signal }: WaitOptions = {}) {
    signal?.throwIfAborted()
    this.timeoutMs = timeoutMs
    this.#alarm = keepAliveAlarm(timeoutMs, this.#over)
    this.#signal = signal
    signal?.addEventListener('abort', this.#over)
  }

  /** `run` is called when the time is over. */
  whenOver(run: () => void): void {
    this.#ended = run
  }

  /** Throws the reason of the signal, if that was it. */
  end(): void {
    this.#alarm.cancel()
    this.#signal?.removeEventListener('abort', this.#over)
    this.#signal?.throwIfAborted()
  }
}

/** Asks again and again; resolves with the first answer that is not undefined, or with undefined
 * when the time is over. */
export async function until<Answer>(
  ask: () => Promise<Answer | undefined>,
  options: WaitOptions = {},
): Promise<Answer | undefined> {
  const patience = new Patience(options)
  try {
    for (;;) {
      const answer = await ask()
      if (answer !== undefined || patience.isOver) return answer
      await new Promise<void>((resolve) => {
        keepAliveAlarm(LOOK_AGAIN_MS, resolve)
      })
    }
  } finally {
    patience.end()
  }
}
