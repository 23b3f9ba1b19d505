// Whether this process runs tests. A broker that a test forgot to stop must not keep its runner
// alive; any other program that only starts a broker is a server and has to stay. Environment
// variables cannot tell: a server that a test starts as a process of its own inherits them.

interface Traces {
  readonly describe?: unknown
  readonly it?: unknown
  readonly __vitest_worker__?: unknown
}

export function isTestRunner(
  traces: Traces = globalThis as Traces,
  builtins: readonly string[] = builtinsInUse(),
): boolean {
  // Jest, Mocha and Jasmine make their functions global.
  if (typeof traces.describe === 'function' && typeof traces.it === 'function') return true
  if (traces.__vitest_worker__ !== undefined) return true
  return builtins.some((name) => name.endsWith('internal/test_runner/harness'))
}

/** Node's own modules that were loaded; those of node:test only where a program imports it. */
function builtinsInUse(): readonly string[] {
  return (process as { moduleLoadList?: readonly string[] }).moduleLoadList ?? []
}
