// Built as dist/cross-spawn.cjs, which contains cross-spawn and its dependencies. Only
// `samsa run` on Windows loads it.
import type { SpawnOptions } from 'node:child_process'
import crossSpawn from 'cross-spawn'

export const { spawn } = crossSpawn

/** cross-spawn exports its parser, but its type declarations omit it. */
interface WithParser {
  readonly _parse: (program: string, args: [], options: SpawnOptions) => { readonly file?: string }
}

/** Whether Windows finds `program` through PATH and PATHEXT. */
export function isProgram(program: string, options: SpawnOptions): boolean {
  const { _parse: parse } = crossSpawn as unknown as WithParser
  return parse(program, [], options).file !== undefined
}
