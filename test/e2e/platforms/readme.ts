// Runs the README's commands in a copy of the source without .git, as after "Download ZIP".
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { runProgram } from '../../support/program.ts'
import { root } from '../../support/source-tree.ts'
import { freePorts } from './examples.ts'
import { type Child, expectExit, type Launcher, type Project } from './project.ts'
import type { Step } from './smoke.ts'

export interface Machine {
  readonly runtime: Launcher
  /** The folder that receives the source. Its name has a space and an umlaut. */
  readonly home: string
  /** The options for `npm install --global`. Without them, `afterInstall` provides the command. */
  readonly installOptions?: string[]
  beforeInstall?(source: string): void
  afterInstall?(source: string): void
  /** Returns the command that runs a line in the machine's shell. */
  shell(line: string, options: ShellOptions): string[]
}

interface ShellOptions {
  /** Set if the command needs the npm registry. */
  readonly isOnline?: boolean
  readonly variables?: Readonly<Record<string, string>>
}

/** These only detect a hang. */
export const INSTALL_TIMEOUT_MS = 20 * 60_000
const TEST_TIMEOUT_MS = 120 * 60_000

/** With `filters`, `npm test` runs only the matching files. */
export function readmeSteps(
  project: Project<Launcher>,
  machine: Machine,
  filters: string[],
): Step[] {
  const cwd = path.join(machine.home, 'samsa')
  const readme = readFileSync(path.join(root, 'README.md'), 'utf8')
  // A command is a line of a code block, or a code span in the table.
  const documented = readme.split(/[\n`]/).map((line) => line.replace(/ +#.*/, ''))
  const start = (line: string, words: string[] = [], options: ShellOptions = {}): Child => {
    assert.ok(documented.includes(line), `README.md no longer has the command '${line}'`)
    const command = machine.shell([line, ...words].join(' '), options)
    return project.spawn(command, '', { cwd, env: options.variables ?? {}, isJob: true })
  }
  const demo = (name: string, use: (child: Child) => Promise<void>): Step => ({
    title: `the demo ${name}`,
    async run() {
      await use(start(`samsa example run ${name}`, [], { variables: await freePorts() }))
    },
  })
  const untilPrinted = (pattern: RegExp) => async (child: Child) => {
    await project.printed(child, pattern)
    await child.pressCtrlC()
  }

  const install: Step = {
    title: 'npm start installs and builds',
    timeoutMs: INSTALL_TIMEOUT_MS,
    async run() {
      unpackSource(machine.home)
      machine.beforeInstall?.(cwd)
      const server = start('npm start', ['--', '--memory', '--port', '0'], { isOnline: true })
      await project.printed(server, /\bready after\b/)
      await server.pressCtrlC()
      if (machine.installOptions !== undefined)
        await expectExit(start('npm install --global .', machine.installOptions), 0)
      machine.afterInstall?.(cwd)
    },
  }
  const broker: Step = {
    title: 'npm start, produce and consume',
    async run() {
      const port = (await freePorts())['KAFKA_PORT']!
      const server = start('npm start', ['--', '--port', port])
      await project.printed(server, /\bready after\b/)
      const address = ['-b', `localhost:${port}`]
      await expectExit(start('echo hello | samsa produce greetings', address), 0)
      const consume = 'samsa consume greetings --from-beginning --group readers'
      await untilPrinted(/hello/)(start(consume, address))
      await server.pressCtrlC()
    },
  }
  const demos = [
    demo('smart-meter', untilPrinted(/meter 90296857 +0\.\d{3} kWh/)),
    demo('activity', untilPrinted(/Open +http/)),
    demo('three-brokers', (child) => expectExit(child, 0)),
  ]
  const tests: Step = {
    title: ['npm test', ...filters].join(' '),
    timeoutMs: TEST_TIMEOUT_MS,
    async run() {
      // `npm run verify` sets FULL_TESTS, but a user does not.
      const child = start('npm test', filters, { variables: { FULL_TESTS: '' } })
      await project.follow(child)
      await expectExit(child, 0)
      assert.match(child.stdout(), /^ +Tests +\d+ passed/m)
    },
  }
  return [install, broker, ...demos, tests]
}

/** Writes `git archive` of the working tree, with its uncommitted changes, to `parent`/samsa. */
function unpackSource(parent: string): void {
  const archive = path.join(parent, 'samsa.tar')
  const env = { ...process.env, GIT_INDEX_FILE: path.join(parent, 'samsa.index') }
  const git = (...words: string[]) => execFileSync('git', words, { cwd: root, env }).toString()
  git('add', '--all')
  git('archive', '--prefix=samsa/', `--output=${archive}`, git('write-tree').trim())
  runProgram('tar', ['-xf', archive, '-C', parent])
}
