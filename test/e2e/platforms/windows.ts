// A Wine prefix with Node.js and npm for Windows, in which Samsa can be built and tested.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { runProgram } from '../../support/program.ts'
import { root } from '../../support/source-tree.ts'
import { fetched } from '../real-clients/fetched.ts'
import { download } from './downloads.ts'
import { registrySettings, withoutNpmVariables } from './npm.ts'
import type { Machine } from './readme.ts'
import { wine } from './runtimes.ts'

/** Go and Rust programs, such as esbuild and Rolldown, need this function, which Wine 8 lacks. */
const PROCESS_PRNG = `LIBRARY bcryptprimitives.dll
EXPORTS
ProcessPrng = advapi32.SystemFunction036
`

/** npm's own wrappers continue after a `goto` that fails, at which Wine's cmd.exe exits. */
const VITEST_WRAPPER = '@node "%~dp0..\\vitest\\vitest.mjs" %*\r\n'

/** Wine 8 cannot create the junction with which `npm install --global .` links to a clone. */
const SAMSA_WRAPPER = '@node bin\\samsa %*\r\n'

/** Wine 8 cannot connect a socket that has TCP keep-alive, as those of `fetch` and KafkaJS do. */
const NO_KEEP_ALIVE =
  "require('node:net').Socket.prototype.setKeepAlive = function () { return this }"

export async function windowsMachine(prefix: string): Promise<Machine> {
  const runtime = await wine(prefix)
  const onDrive = (name: string) => path.join(runtime.directory, name)

  const definition = path.join(prefix, 'bcryptprimitives.def')
  writeFileSync(definition, PROCESS_PRNG)
  const library = onDrive('windows/system32/bcryptprimitives.dll')
  runProgram('ld', ['-m', 'i386pep', '--shared', '--entry=0', '-o', library, definition])

  // The same layout as that of Node's installer.
  const npm = onDrive('Program Files/nodejs/node_modules/npm')
  cpSync(download('npm-11'), npm, { recursive: true })
  for (const name of ['npm.cmd', 'npx.cmd'])
    cpSync(path.join(npm, 'bin', name), onDrive(`Program Files/nodejs/${name}`))

  cpSync(windowsPackages(), onDrive('npm-cache'), { recursive: true })

  writeFileSync(onDrive('no-keep-alive.cjs'), NO_KEEP_ALIVE)

  const home = onDrive('users/Jürgen Doe')
  mkdirSync(home)
  const env = {
    ...runtime.env,
    ...withoutNpmVariables(),
    ...registrySettings(),
    npm_config_cache: String.raw`C:\npm-cache`,
    npm_config_offline: 'true',
    NODE_OPTIONS: '--require=C:/no-keep-alive.cjs',
    TEST_WINE: '1',
    WINEPATH: String.raw`C:\Program Files\nodejs`,
  }
  return {
    runtime: { ...runtime, env },
    home,
    afterInstall(source) {
      writeFileSync(path.join(source, 'node_modules/.bin/vitest.cmd'), VITEST_WRAPPER)
      writeFileSync(path.join(source, 'samsa.cmd'), SAMSA_WRAPPER)
    },
    shell: (line) => ['cmd', '/d', '/c', line],
  }
}

/** Returns an npm cache with the dependencies for Windows, so that Wine needs no network. */
function windowsPackages(): string {
  const manifests = ['package.json', 'package-lock.json'].map((name) => path.join(root, name))
  const directory = fetched('windows-packages', manifests, (cwd) => {
    for (const file of manifests) cpSync(file, path.join(cwd, path.basename(file)))
    const npm = path.join(download('npm-11'), 'bin', 'npm-cli.js')
    const words = ['ci', '--os=win32', '--cpu=x64', '--ignore-scripts', '--cache=cache']
    runProgram(process.execPath, [npm, ...words], { cwd })
  })
  return path.join(directory, 'cache')
}
