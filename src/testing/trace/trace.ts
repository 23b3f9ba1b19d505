// The public interface of a fixture's trace. docs/guides/trace.md is its guide.

/** Options of `trace.save`. */
export interface SaveTraceOptions {
  /** The heading of the page, such as the name of the test. Default: 'Trace'. */
  readonly title?: string
  /** The first sentence of the page. Default: the most likely cause, if Samsa finds one. */
  readonly summary?: string
  /** The failure message of the test. */
  readonly failure?: string
  /** The line of the test that has failed, with its source text in `code`. */
  readonly failedAt?: { readonly file: string; readonly line: number; readonly code?: string }
  /** The record to select when the page opens. */
  readonly record?: { readonly topic: string; readonly partition: number; readonly offset: number }
  /** The path of the file. Default: a name made from the title, in the `trace` option's folder. */
  readonly file?: string
}

/** The timeline of a fixture since its start or its last reset. */
export interface Trace {
  /**
   * Adds a marker, in the lane of a client or by default in that of the test. Does nothing if
   * tracing is off.
   */
  note(text: string, options?: { readonly clientId?: string }): void
  /**
   * Writes the timeline as one HTML file, and resolves with its absolute path. Rejects if tracing
   * is off.
   */
  save(options?: SaveTraceOptions): Promise<string>
}
