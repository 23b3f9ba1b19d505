// The state of the machine's memory and page cache around a run. On a virtual machine that gives freed
// pages back to its host the first touch of a page is dear: a run that meets such pages measures the
// hypervisor. So right before a counted run as many pages are touched and freed as it can need.
import { closeSync, openSync, readdirSync, unlinkSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput, runProgram } from '../../test/kit/program.ts'

const chunk = Buffer.alloc(1 << 20, 'page')

/** `sync`, then a file of twice these bytes is written and unlinked. */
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

/** Takes the files of a directory out of the page cache; they have to be synced. */
export async function evictPages(directory: string): Promise<void> {
  for (const name of readdirSync(directory)) {
    const file = `if=${path.join(directory, name)}`
    await programOutput('dd', [file, 'iflag=nocache', 'count=0', 'status=none'])
  }
}
