// Runs a command beside the private Podman or Docker Engine of engine.sh.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import path from 'node:path'

export const ENGINES = ['podman', 'docker'] as const
export type EngineName = (typeof ENGINES)[number]

interface EngineOptions {
  /** Defaults to Podman. */
  readonly engine?: EngineName
  /** The images to build with image.sh. */
  readonly images: readonly string[]
  /** The directories in the home directory that must stay visible. */
  readonly keep: readonly string[]
  readonly cwd?: string
}

/** Returns the command's exit code, or 77 if the engine is not available. */
export function runBesideEngine(
  command: readonly string[],
  { engine = 'podman', images, keep, cwd }: EngineOptions,
): number {
  const words = [
    path.join(import.meta.dirname, 'engine.sh'),
    '--engine',
    engine,
    ...images.flatMap((image) => ['--image', image]),
    ...keep.flatMap((directory) => ['--keep', directory]),
  ]
  return spawnSync('bash', [...words, '--', ...command], { cwd, stdio: 'inherit' }).status ?? 1
}

/** Returns the command of the private engine. Throws outside engine.sh, to protect real engines. */
export function privateEngine(): EngineName {
  const { PRIVATE_ENGINE, HOME } = process.env
  const engine = ENGINES.find((name) => name === PRIVATE_ENGINE)
  assert.ok(engine && HOME?.startsWith('/tmp/isolated.'), 'Expected to run inside engine.sh')
  return engine
}
