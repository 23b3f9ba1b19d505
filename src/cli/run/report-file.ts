// Writes the JSON file of `samsa run --report`. docs/reference/run-report.md describes its format.
import path from 'node:path'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { Finding, Warning } from '../../telemetry/finding.ts'
import type { CommandContext } from '../shared/context.ts'
import type { ChaosSummary } from './chaos/chaos-rounds.ts'
import type { RoundResult } from './chaos/round-result.ts'

/** The fields of ChaosSummary are added when a chaos run ends. */
export interface RunReport extends Partial<ChaosSummary> {
  /** The version of Samsa. */
  readonly version: string
  /** The user's command, without passwords. */
  readonly command: readonly string[]
  /**
   * 'running' remains only if Samsa was killed or crashed. 'error' means that a round could not
   * start.
   */
  readonly outcome: 'running' | 'passed' | 'failed' | 'interrupted' | 'error'
  readonly exitCode: number | null
  readonly error?: string
  readonly rounds: readonly RoundResult[]
  /** The findings of the calm round. */
  readonly findings: readonly Finding[]
  /** The warnings of the calm round. */
  readonly warnings: readonly Warning[]
}

const PROBLEMS: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EISDIR: 'it is a directory',
  ENOTDIR: 'a part of the path is not a directory',
  EEXIST: 'a part of the path is not a directory',
  ENOSPC: 'the disk is full',
}

/** Throws StartFailure. */
export function writeReport({ fs }: CommandContext, file: string, report: RunReport): void {
  if (file === '' || file === '-') {
    throw usageFailure(
      `Invalid value '${file}' for --report: expected a file name. Standard output is ` +
        'reserved for the command that you run.',
    )
  }
  try {
    // Create the directory each time, because a command such as `mvn clean test` may remove it.
    if (fs.stat(path.dirname(file)) === undefined) fs.mkdir(path.dirname(file))
    writeFile(fs, file, Buffer.from(`${JSON.stringify(report, null, 2)}\n`))
  } catch (error) {
    const code = codeOf(error)
    if (code === '') throw error
    throw usageFailure(
      `Cannot write the report to ${file}: ${PROBLEMS[code] ?? code}. Choose another --report file.`,
    )
  }
}
