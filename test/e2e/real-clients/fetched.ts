// Manages directories in the cache outside the repository (TEST_CACHE_DIR, default:
// ~/.cache/samsa). Each directory is filled once, atomically. A new one is created when a pinned
// version or a source file changes. The caller decides what goes into it.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { cacheDir } from '../apache-kafka/libs.ts'

/** Returns a cache directory keyed by the content of the files `from`, and fills it if needed. */
export function fetched(
  name: string,
  from: readonly string[],
  fill: (fresh: string) => void,
): string {
  const hash = createHash('sha256')
  for (const file of from) hash.update(readFileSync(file))
  const dir = path.join(cacheDir(), `${name}-${hash.digest('hex').slice(0, 12)}`)
  if (existsSync(path.join(dir, 'complete'))) return dir
  process.stderr.write(`fetching ${name} into ${dir} ...\n`)
  retried(() => {
    const fresh = `${dir}.${process.pid}`
    rmSync(fresh, { recursive: true, force: true })
    mkdirSync(fresh, { recursive: true })
    fill(fresh)
    writeFileSync(path.join(fresh, 'complete'), '')
    rmSync(dir, { recursive: true, force: true })
    renameSync(fresh, dir)
  })
  return dir
}

/** Makes up to three attempts, because package registries and mirrors fail occasionally. */
export function retried<T>(attempt: () => T): T {
  for (let tries = 1; ; tries++) {
    try {
      return attempt()
    } catch (error) {
      if (tries === 3) throw error
      process.stderr.write(
        `attempt ${tries} failed, trying again: ${String(error).slice(0, 500)}\n`,
      )
    }
  }
}
