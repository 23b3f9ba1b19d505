// Detects whether this process is a test runner. A broker that a test forgot to stop must not keep
// the runner alive, but any other application that starts a broker is a server and must keep
// running. Environment variables cannot be used, because a server that a test spawns inherits them.

interface RunnerGlobals {
  readonly describe?: unknown
  readonly it?: unknown
  readonly __vitest_worker__?: unknown
}

export function isTestRunner(
  traces: RunnerGlobals = globalThis as RunnerGlobals,
  builtins: readonly string[] = builtinsInUse(),
): boolean {
  // Jest, Mocha and Jasmine make their functions global.
  if (typeof traces.describe === 'function' && typeof traces.it === 'function') return true
  if (traces.__vitest_worker__ !== undefined) return true
  return builtins.some((name) => name.endsWith('internal/test_runner/harness'))
}

/**
 * Lists the loaded built-in modules. The internal modules of node:test appear only if node:test was
 * imported.
 */
function builtinsInUse(): readonly string[] {
  return (process as { moduleLoadList?: readonly string[] }).moduleLoadList ?? []
}
