// Built as dist/cross-spawn.cjs, which contains cross-spawn, which and their dependencies. Only
// `samsa run` on Windows loads it.
import which from 'which'

export { spawn } from 'cross-spawn'

/** Whether Windows finds `program` in the current directory or through PATH and PATHEXT. */
export function isProgram(program: string): boolean {
  return which.sync(program, { nothrow: true }) !== null
}
