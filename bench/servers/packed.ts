// Provides a built checkout as the npm tarball has it, without the code cache of its build.
import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'

const copies = new Map<string, string>()

/** Returns a copy of the checkout, which is deleted when this process exits. */
export function asPacked(checkout: string): string {
  return copies.getOrInsertComputed(checkout, () => {
    const copy = mkdtempSync(path.join(tmpdir(), 'samsa-bench-packed-'))
    process.once('exit', () => rmSync(copy, { recursive: true, force: true }))
    copyPackage(checkout, copy)
    symlinkSync(path.resolve(checkout, 'node_modules'), path.join(copy, 'node_modules'), 'junction')
    return copy
  })
}

/** Copies the files that run, without the dependencies. */
export function copyPackage(checkout: string, target: string): void {
  const filter = (file: string) => file !== path.join(checkout, 'dist', 'code-cache')
  for (const part of ['package.json', 'bin', 'dist', 'config', 'examples']) {
    cpSync(path.join(checkout, part), path.join(target, part), { recursive: true, filter })
  }
}
