// Delays the exit on Ctrl-C while `samsa produce` holds rows back to detect their layout, so that it
// can send them first. A second Ctrl-C exits at once.
import type { CommandContext } from '../shared/context.ts'
import { exitForSignal } from '../shared/signal-exit.ts'

export class DeferredStop {
  /** The signal that has ended the input. The command must then call `exitForSignal`. */
  signal: string | undefined
  readonly #context: CommandContext
  #state: 'idle' | 'deferring' | 'released' = 'idle'
  #endRead: ((result: undefined) => void) | undefined

  constructor(context: CommandContext) {
    this.#context = context
  }

  /** Makes a signal end `input()` instead of the process. Does nothing after `release`. */
  defer(): void {
    if (this.#state !== 'idle') return
    this.#state = 'deferring'
    void this.#context.stopSignal().then((signal) => this.#onSignal(signal))
  }

  release(): void {
    this.#state = 'released'
  }

  /** Yields standard input until it ends or a deferred signal arrives. */
  async *input(): AsyncGenerator<Uint8Array> {
    const chunks = this.#context.input()[Symbol.asyncIterator]()
    try {
      while (this.signal === undefined) {
        const result = await new Promise<IteratorResult<Uint8Array, void> | undefined>(
          (resolve, reject) => {
            this.#endRead = resolve
            chunks.next().then(resolve, reject)
          },
        )
        if (result === undefined || result.done === true) break
        yield result.value
      }
      // Ctrl-C also stops the writing program, and Node reports the closed pipe before the signal.
      if (this.#state === 'deferring') await this.#context.pause(1)
    } finally {
      this.release()
      // This is not awaited, because it waits for a pending read.
      void chunks.return?.().catch(() => undefined)
    }
  }

  #onSignal(signal: string): void {
    if (this.#state === 'released') return void exitForSignal(this.#context, signal)
    this.signal = signal
    this.#endRead?.(undefined)
  }
}
