// Checks the TypeScript examples of an installed Samsa, and their copies outside the checkout.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { programOutput } from '../../support/program.ts'
import { exampleSteps } from '../platforms/examples.ts'
import { Project } from '../platforms/project.ts'
import { RUNTIMES } from '../platforms/runtimes.ts'

export const PROJECTS = ['smart-meter', 'activity', 'three-brokers']
/** The projects that consist of several programs. example-systems.ts runs them. */
export const SYSTEMS = ['reviews', 'crypto', 'vehicles']

/** `home` is a project that has Samsa installed. */
export async function runExamples(home: string): Promise<void> {
  const project = new Project(await RUNTIMES['node']!(home), '.')
  try {
    for (const { title, run } of exampleSteps(project)) {
      await project.withTimeout(run())
      process.stdout.write(`ok  ${title}\n`)
    }
  } finally {
    await project.killAll()
  }
}

/** Copies each project into `folder` with the package in `samsa`, and runs its checks. */
export async function testCopies(
  samsa: string,
  folder: string,
  install: (copy: string, samsa: string) => unknown,
): Promise<void> {
  for (const name of [...PROJECTS, ...SYSTEMS]) {
    const cwd = path.join(folder, `my ${name}`)
    await programOutput(process.execPath, [
      path.join(samsa, 'bin/samsa'),
      'example',
      'copy',
      name,
      cwd,
    ])
    await install(cwd, samsa)
    if (name === 'smart-meter') addAlertTopic(cwd)
    await programOutput('npm', ['run', 'check'], { cwd })
    const output = await programOutput('npm', ['test'], { cwd })
    assert.match(output, name === 'smart-meter' ? /raises an alert/ : /\bpass [1-9]/)
    process.stdout.write(`ok  a copy of ${name} passes a strict type check and npm test\n`)
  }
}

export function npmInstall(cwd: string, ...packages: string[]): Promise<string> {
  return programOutput('npm', ['install', '--no-audit', '--no-fund', ...packages], { cwd })
}

/**
 * Provides a copy's dependencies from the checkout's lock file. `npm install` would take the newest
 * versions of their own dependencies, so its result can change from day to day.
 */
export function linkLockedPackages(copy: string, samsa: string): void {
  const manifest = JSON.parse(readFileSync(path.join(copy, 'package.json'), 'utf8'))
  const names = Object.keys({ ...manifest.dependencies, ...manifest.devDependencies })
  for (const name of [...names, '.bin/tsc']) {
    const link = path.join(copy, 'node_modules', name)
    mkdirSync(path.dirname(link), { recursive: true })
    symlinkSync(name === 'samsa' ? samsa : path.resolve('node_modules', name), link)
  }
}

/** Follows the steps of "Add an alert topic" in the copy's README. */
function addAlertTopic(copy: string): void {
  const read = (name: string) => readFileSync(path.join(copy, name), 'utf8')
  const edit = (name: string, place: RegExp, text: string | undefined) =>
    writeFileSync(path.join(copy, name), read(name).replace(place, `${text}\n`))
  const [code, test] = read('README.md').match(/(?<=```ts\n).*?(?=```)/gs)!
  edit('seed/seed.yaml', /$/, '  sma-alerts: 3')
  edit('src/topology.ts', /(?=return builder\.build)/, code)
  edit('test/topology.test.ts', /$/, test)
}
