// Runs the image's scripts in a folder that stands in for the container's file system.
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onTestFinished } from 'vitest'

const SCRIPTS = path.resolve(import.meta.dirname, '../../docker/bin')

/** The folder is the working directory, and programs in its /bin come first on the PATH. */
export class ImageRoot {
  readonly path = mkdtempSync(path.join(tmpdir(), 'samsa-image-'))

  constructor(files: Record<string, string> = {}) {
    onTestFinished(() => rmSync(this.path, { recursive: true }))
    for (const [file, text] of Object.entries(files)) this.write(file, text)
  }

  write(file: string, text: string): void {
    mkdirSync(path.dirname(this.path + file), { recursive: true })
    writeFileSync(this.path + file, text, { mode: 0o755 })
  }

  run([script, ...words]: readonly string[], variables = {}) {
    const PATH = `${this.path}/bin:${SCRIPTS}:${process.env['PATH']}`
    const options = { cwd: this.path, env: { PATH, TEST_IMAGE_ROOT: this.path, ...variables } }
    return new Promise<{ status: number | null; stdout: string }>((resolve) => {
      const child = execFile(path.join(SCRIPTS, script), words, options, (_, stdout) => {
        resolve({ status: child.exitCode, stdout })
      })
    })
  }
}
