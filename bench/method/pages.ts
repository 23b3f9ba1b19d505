// Prepares memory and the page cache for a run. On a virtual machine that returns freed pages to
// its host, the first access to a page is expensive, and a run would measure the hypervisor. The
// benchmark therefore touches and frees enough pages just before each measured run.
import { closeSync, openSync, readdirSync, unlinkSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput, runProgram } from '../../test/support/program.ts'

const chunk = Buffer.alloc(1 << 20, 'page')

/** Runs `sync`, then writes and deletes a file of twice `runBytes`. */
export function recyclePages(runBytes: number): void {
  runProgram('sync', [])
  const name = path.join(tmpdir(), `samsa-bench-pages-${process.pid}`)
  const file = openSync(name, 'w')
  try {
    for (let left = runBytes * 2; left > 0; left -= chunk.length) writeSync(file, chunk)
  } finally {
    closeSync(file)
    unlinkSync(name)
  }
}

/** Evicts a directory's files from the page cache. The files must already be synced. */
export async function evictPages(directory: string): Promise<void> {
  for (const name of readdirSync(directory)) {
    const file = `if=${path.join(directory, name)}`
    await programOutput('dd', [file, 'iflag=nocache', 'count=0', 'status=none'])
  }
}
