// Follows "Install Samsa" of the Getting started guide with one version of npm. A colleague with
// each other version then gets the project's files, and runs `npm ci`.
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { root } from '../../support/source-tree.ts'
import { firstBlock, section } from '../guides/page.ts'
import { download } from './downloads.ts'
import { registrySettings, withoutNpmVariables } from './npm.ts'
import { expectExit, type Launcher, type Project } from './project.ts'
import { INSTALL_TIMEOUT_MS } from './readme.ts'
import type { Step } from './smoke.ts'

export const NPM_VERSIONS = ['npm-11', 'npm-12']

const GUIDE = 'docs/guides/getting-started.md'
const REPOSITORY = 'https://HOST/OWNER/samsa.git'
const USE_COMMAND = "samsa run -- sh -c 'echo hello | samsa produce greetings'"
const USE_FIXTURE = `node -e "require('samsa/testing').startKafka().then((kafka) => kafka.stop())"`

export function installSteps(project: Project<Launcher>, version: string): Step[] {
  // Git names the clone after the last part of the URL.
  const repository = project.path('samsa.git')
  const withUrl = (text: string) => text.replace(REPOSITORY, pathToFileURL(repository).href)
  const install = withUrl(firstBlock(section(GUIDE, 'Install Samsa')))
  const adding = section(GUIDE, 'Add Samsa to a project')
  const inText = (start: string) => new RegExp(`\`(${start}[^\`]*)\``).exec(adding)![1]!
  const fromClone = firstBlock(adding)
  const fromGit = fromClone.replace(/^npm pack.*/, withUrl(inText('npm pack')))
  const app = project.path('app')
  mkdirSync(app)
  symlinkSync(root, repository)
  writeFileSync(path.join(app, 'package.json'), '{ "private": true }\n')

  const run = async (npm: string, cwd: string, script: string) => {
    const command = ['sh', '-ec', `npm --version\n${script}`]
    const child = project.spawn(command, '', { cwd, env: newUser(project, npm), isJob: true })
    await expectExit(child, 0)
    assert.equal(`npm-${Number.parseInt(child.stdout())}`, npm)
  }
  const colleague = (npm: string) => ({
    title: `a colleague runs npm ci with ${npm}`,
    async run() {
      const copy = project.path('colleagues', npm, 'app')
      cpSync(app, copy, { recursive: true, filter: (file) => !file.endsWith('node_modules') })
      // The colleague has neither the clone nor access to Samsa's repository.
      const { packages } = JSON.parse(readFileSync(path.join(copy, 'package-lock.json'), 'utf8'))
      assert.match(packages['node_modules/samsa'].resolved, /^file:[^/]+$/)
      await run(npm, copy, ['npm ci', USE_FIXTURE, inText('npm install'), USE_COMMAND].join('\n'))
    },
  })
  return [
    {
      title: 'installs the command from a clone of the last commit',
      run: () => run(version, project.path(), `${install}cd ../app\n${USE_COMMAND}`),
    },
    { title: 'adds the tarball from Git', run: () => run(version, app, fromGit + USE_FIXTURE) },
    { title: 'upgrades from the clone', run: () => run(version, app, fromClone + USE_FIXTURE) },
    ...NPM_VERSIONS.map(colleague),
  ].map((step) => ({ ...step, timeoutMs: INSTALL_TIMEOUT_MS }))
}

/** Returns the environment of a user with that version of npm, and no settings or cache. */
function newUser(project: Project<Launcher>, npm: string): NodeJS.ProcessEnv {
  const home = mkdtempSync(project.path('home-'))
  symlinkSync(process.execPath, path.join(home, 'node'))
  for (const name of ['npm', 'npx'])
    symlinkSync(path.join(download(npm), 'bin', `${name}-cli.js`), path.join(home, name))
  const PATH = `${home}:${home}/bin:/usr/bin:/bin`
  return {
    ...withoutNpmVariables(),
    ...registrySettings(),
    HOME: home,
    PATH,
    npm_config_prefix: home,
  }
}
