// Runs npm without a shell. On Windows `npm` is a batch file, so this runs npm's script with Node.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { runProgram } from '../../support/program.ts'

export function npm(args: readonly string[], cwd: string): void {
  runProgram(process.execPath, [npmScript(), ...args], { cwd })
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
