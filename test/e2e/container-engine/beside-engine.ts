// Runs a command beside the private Podman of engine.sh.
import { spawnSync } from 'node:child_process'
import path from 'node:path'

interface EngineOptions {
  /** The images to build with image.sh. */
  readonly images: readonly string[]
  /** The directories in the home directory that must stay visible. */
  readonly keep: readonly string[]
  readonly cwd?: string
}

/** Returns the command's exit code, or 77 if the engine is not available. */
export function runBesideEngine(
  command: readonly string[],
  { images, keep, cwd }: EngineOptions,
): number {
  const words = [
    path.join(import.meta.dirname, 'engine.sh'),
    ...images.flatMap((image) => ['--image', image]),
    ...keep.flatMap((directory) => ['--keep', directory]),
  ]
  return spawnSync('bash', [...words, '--', ...command], { cwd, stdio: 'inherit' }).status ?? 1
}
