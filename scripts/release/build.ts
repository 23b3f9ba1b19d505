// The directories and helpers that the steps of a release share.
import { chmodSync, copyFileSync, mkdirSync } from 'node:fs'
import path from 'node:path'
import { spawnSync } from 'cross-spawn'
import { ReleaseFailure } from './failure.ts'
import type { NodeBinary } from './node-binary.ts'

/** The place of the prebuilt code cache in the runtime. */
export const CODE_CACHE = 'dist/code-cache'

export interface Build {
  /** The root of the checkout. */
  readonly root: string
  /** A temporary directory. */
  readonly work: string
  /** The directory that receives the finished files. */
  readonly out: string
  readonly version: string
  /** Undefined if only the portable files are built. */
  readonly node: NodeBinary | undefined
  /** The directory with the code cache for `node`, if there is one. */
  readonly codeCache?: string | undefined
  /** The environment of the programs that the steps run. */
  readonly environment: NodeJS.ProcessEnv
}

/** Runs a program in the checkout, with its output on standard error. Throws ReleaseFailure. */
export function runTool(build: Build, program: string, ...words: string[]): void {
  const { status, error } = spawnSync(program, words, {
    cwd: build.root,
    env: build.environment,
    stdio: ['ignore', 2, 2],
  })
  if (status === 0) return
  throw new ReleaseFailure(
    error
      ? `Cannot run ${program}: ${error.message}. A release needs Python 3, a JDK and Maven. With --skip-jars, Python is enough.`
      : `${[program, ...words].join(' ')} failed with exit code ${status}.`,
  )
}

/**
 * Returns a directory with the code cache for the packaged Node, or undefined if this machine cannot
 * run that Node. The portable packages are built from another copy of the runtime.
 */
export function prebuildCodeCache(build: Build): string | undefined {
  const { node, work } = build
  if (node?.target !== `${process.platform}-${process.arch}`) return undefined
  const runtime = path.join(work, 'cached-runtime')
  runTool(build, process.execPath, 'scripts/stage-runtime.mjs', runtime)
  runTool(build, node.path, path.join(runtime, 'bin', 'prebuild-cache.cjs'))
  return path.join(runtime, CODE_CACHE)
}

/** Copies the Node binary and its licence into a directory. */
export function copyNode(node: NodeBinary, directory: string): void {
  mkdirSync(directory, { recursive: true })
  copyFileSync(node.path, path.join(directory, node.fileName))
  chmodSync(path.join(directory, node.fileName), 0o755)
  copyFileSync(node.licensePath, path.join(directory, 'LICENSE'))
}
