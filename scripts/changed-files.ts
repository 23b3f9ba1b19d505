// Asks Git for the files of the working tree that have changed.
import { execFileSync } from 'node:child_process'

/**
 * Returns the changed, new and deleted files of the working tree, compared with `commit`, and prints
 * their number. The default is the commit at which the branch diverged from its upstream or from
 * main. Throws if there is no such commit.
 */
export function changedFiles(commit = ''): string[] {
  const bases = commit === '' ? ['@{upstream}', 'main', 'HEAD'] : [commit]
  for (const name of bases) {
    let base
    try {
      base = git('merge-base', '--end-of-options', name, 'HEAD').trim()
    } catch {
      continue
    }
    const files = [
      ...namesIn(git('diff', '--name-only', '--no-renames', '-z', base)),
      ...namesIn(git('ls-files', '--others', '--exclude-standard', '-z')),
    ]
    process.stderr.write(`files that differ from ${name} (${base.slice(0, 7)}): ${files.length}\n`)
    return files
  }
  throw new Error(`Cannot find the changed files: this repository has no commit ${bases.at(-1)}`)
}

function git(...words: string[]): string {
  return execFileSync('git', words, { encoding: 'utf8', stdio: 'pipe', maxBuffer: 1 << 26 })
}

function namesIn(output: string): string[] {
  return output.split('\0').slice(0, -1)
}
