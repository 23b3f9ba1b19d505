// Runs npm without a shell. On Windows `npm` is a batch file, so this runs npm's script with Node.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { runProgram } from '../../support/program.ts'

export function npm(args: readonly string[], cwd: string): string {
  return runProgram(process.execPath, [npmScript(), ...args], { cwd })
}

/** Returns the variables that let another npm reach the same registry as this one. */
export function registrySettings(): Record<string, string> {
  const setting = (name: string) => npm(['config', 'get', name], '.').trim()
  const cafile = setting('cafile')
  return {
    npm_config_registry: setting('registry'),
    ...(cafile !== 'null' && { npm_config_cafile: cafile }),
    npm_config_fetch_retries: '5',
    // If Samsa is not installed, npx must not download the unrelated package of that name.
    npm_config_yes: 'false',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  }
}

/** Unsets the variables in which the npm that started this program passes on its settings. */
export function withoutNpmVariables(): NodeJS.ProcessEnv {
  const names = Object.keys(process.env).filter((name) => /^(npm_|NODE$)/i.test(name))
  return Object.fromEntries(names.map((name) => [name, undefined]))
}

function npmScript(): string {
  const nodeDirectory = path.dirname(process.execPath)
  const candidates = [
    // Set by `npm run` and npx.
    path.dirname(process.env['npm_execpath'] ?? process.execPath),
    path.join(nodeDirectory, 'node_modules', 'npm', 'bin'),
    path.join(nodeDirectory, '..', 'lib', 'node_modules', 'npm', 'bin'),
  ].map((directory) => path.join(directory, 'npm-cli.js'))
  const found = candidates.find((file) => existsSync(file))
  if (found === undefined) throw new Error(`Cannot find npm. Tried ${candidates.join(', ')}`)
  return found
}
