// Runs local programs and measures free memory for the checks before a hand-over.
import { execFile } from 'node:child_process'
import { freemem, totalmem } from 'node:os'
import path from 'node:path'
import { thisMachine } from '../../process/machine.ts'
import type { ProgramResult, Tools } from './apache-folder.ts'

const TIMEOUT_MS = 300_000
/** The largest expected output, the documentation of all keys, is 0.3 MB. */
const MAX_OUTPUT_BYTES = 16 * 1024 * 1024

export function localTools(): Tools {
  return {
    async run(words, input) {
      if (input === undefined) return runProgram(words)
      const machine = thisMachine()
      const folder = machine.temporary()
      try {
        const file = path.join(folder.path, 'server.properties')
        machine.writePrivateFile(file, input)
        return await runProgram([...words, file])
      } finally {
        folder.remove()
      }
    },
    // Only on Linux does freemem() count the page cache as free.
    freeMemory: () => (process.platform === 'linux' ? freemem() : totalmem()),
  }
}

function runProgram([program, ...words]: readonly string[]): Promise<ProgramResult | undefined> {
  const limits = { timeout: TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES }
  return new Promise((resolve) => {
    execFile(program!, words, limits, (error, out, errors) => {
      const isMissing = error?.code === 'ENOENT' || error?.code === 'EACCES'
      resolve(isMissing ? undefined : { isOk: error === null, printed: `${out}\n${errors}` })
    })
  })
}
