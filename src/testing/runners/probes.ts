// Finds out which tests a command runs, without a change to the user's project. A probe is a small
// program that a test runner loads because of an environment variable, and that logs the start and
// end of each test. All probes are installed, because the runner may be behind `make` or `npm test`.
// A probe changes neither the tests of the calm round nor the user's reporters.
import path from 'node:path'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { Environment } from '../../config/environment.ts'
import { disableGoCache, installGoProbe } from './go-test.ts'
import { disableGradleCaches, installGradleProbe } from './gradle.ts'
import { JunitReports } from './junit-xml.ts'
import { findJvmBuilds } from './jvm-builds.ts'
import { Launch, type LaunchSite, unlessFileError } from './launch.ts'
import { installMavenProbe } from './maven.ts'
import { installNodeProbes } from './node-preload.ts'
import { copyScripts } from './probe-files.ts'
import { LOG_VARIABLE, ONLY_VARIABLE, parseProbeLog } from './probe-log.ts'
import { installPytestProbe } from './pytest.ts'
import { NO_TESTS, type TestRun } from './test-run.ts'

export interface ProbeOptions {
  /** If false, no probe is loaded. The runners' result caches are disabled in either case. */
  readonly isEnabled: boolean
  /** Whether Gradle's last results may be deleted, so that its tests run again (default: no). */
  readonly mayDeleteResults?: boolean
  /** The names of the tests to run (default: all). A runner may run some others too. */
  readonly only?: readonly string[]
  /** Receives a function that returns the tests so far. A running test looks like a crash. */
  readonly watch?: (readSoFar: () => TestRun) => void
}

export interface ProbedCommand {
  readonly command: readonly string[]
  readonly environment: Environment
  /** Returns the tests. Call it after the command has exited, with the time of the exit. */
  read(endedAt: number): TestRun
}

/** Prepares one execution of a command. Throws if the temporary folder cannot be written. */
export function probeCommand(site: LaunchSite, options: ProbeOptions): ProbedCommand {
  const { isEnabled, only, mayDeleteResults = false } = options
  const { fs } = site
  const launch = new Launch(site)
  const builds = findJvmBuilds(fs, site.root)
  disableGoCache(launch)
  disableGradleCaches(launch, builds, mayDeleteResults)
  const { command, environment } = launch
  if (!isEnabled) return { command, environment, read: () => NO_TESTS }

  const logs = logFolderIn(site.folder)
  fs.mkdir(logs)
  environment[LOG_VARIABLE] = logs
  environment[ONLY_VARIABLE] = only && launch.write('only.txt', `${only.join('\n')}\n`)
  installPytestProbe(launch)
  const scripts = copyScripts(launch)
  installGoProbe(launch, scripts)
  installNodeProbes(launch)
  installMavenProbe(launch)
  installGradleProbe(launch, builds)
  const reports = new JunitReports(fs, builds)
  const readLogs = (endedAt: number): TestRun => {
    const runs = (unlessFileError(() => fs.readdir(logs)) ?? []).sort().map((name) => {
      const text = unlessFileError(() => readFile(fs, path.join(logs, name))?.toString())
      const run = parseProbeLog(text ?? '', endedAt)
      // These probes run in the worker's process, and name their files after it.
      const pid = Number(/^(?:pytest|junit)-(\d+)-/.exec(name)?.[1])
      return pid > 0 ? { ...run, tests: run.tests.map((one) => ({ ...one, pid })) } : run
    })
    return mergeRuns(runs)
  }
  options.watch?.(() => readLogs(Infinity))
  const read = (endedAt: number): TestRun => {
    const probed = readLogs(endedAt)
    return mergeRuns([probed, reports.readFresh(probed.tests)])
  }
  return { command, environment, read }
}

export function logFolderIn(folder: string): string {
  return path.join(folder, 'log')
}

function mergeRuns(all: readonly TestRun[]): TestRun {
  const runs = all.filter(({ tests, errors }) => tests.length + errors.length > 0)
  const failureCodes = runs.flatMap((run) => run.failureCodes ?? [])
  return {
    runners: [...new Set(runs.flatMap(({ runners }) => runners))],
    tests: runs.flatMap(({ tests }) => tests),
    errors: runs.flatMap(({ errors }) => errors),
    canSelect: runs.length > 0 && runs.every(({ canSelect }) => canSelect),
    ...(failureCodes.length > 0 && { failureCodes }),
  }
}
