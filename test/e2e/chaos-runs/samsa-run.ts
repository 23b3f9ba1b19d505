// Runs the built `samsa run` and returns its report.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { RunReport } from '../../../src/cli/run/report-file.ts'
import { Subprocess } from '../../support/subprocess.ts'

export interface Check {
  /** The words by which the command line selects the check. */
  readonly labels: readonly string[]
  /** Rejects if the check fails. */
  run(): Promise<void>
}

export interface Finished {
  readonly exitCode: number | null
  readonly stderr: string
  /** Standard output and standard error, for the message of a failed check. */
  readonly output: string
}

const BIN = path.resolve('bin')

/** Runs `samsa` from the PATH, so that its output names it as an installed command. */
export async function samsa(
  words: readonly string[],
  cwd?: string,
  variables: NodeJS.ProcessEnv = {},
): Promise<Finished> {
  let [stderr, output] = ['', '']
  const environment = { ...process.env, ...variables }
  const child = new Subprocess(process.execPath, [path.join(BIN, 'samsa'), ...words], {
    cwd,
    env: { ...environment, PATH: [BIN, environment['PATH']].join(path.delimiter) },
    stdio: ['ignore', 'pipe', 'pipe'],
    onStdout: (text) => (output += text),
    onStderr: (text) => {
      stderr += text
      output += text
    },
  })
  const exitCode = await child.closed
  return { exitCode, stderr, output: output.slice(-6000) }
}

/** `words` are the arguments after `samsa run`. */
export async function reportedRun(
  words: readonly string[],
  cwd?: string,
  variables?: NodeJS.ProcessEnv,
): Promise<Finished & { readonly report: RunReport }> {
  const folder = mkdtempSync(path.join(tmpdir(), 'samsa-report-'))
  try {
    const file = path.join(folder, 'report.json')
    const finished = await samsa(['run', '--report', file, ...words], cwd, variables)
    return { ...finished, report: JSON.parse(readFileSync(file, 'utf8')) }
  } finally {
    rmSync(folder, { recursive: true })
  }
}
