// `npx tsx test/e2e/compose-projects/main.ts [NAME...]` installs Samsa's tarball, and runs the
// scenarios of `samsa compose` with Docker Compose on a private Docker Engine.
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { runProgram } from '../../support/program.ts'
import { runBesideEngine } from '../container-engine/beside-engine.ts'
import { offlineBaseImage } from '../container-image/image.ts'
import { packSamsa } from '../package/pack.ts'

const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-compose-'))
try {
  const base = offlineBaseImage()
  const samsa = install()
  damageScripts(samsa)
  const scenarios = [
    process.execPath,
    '--import=tsx',
    path.join(import.meta.dirname, 'on-engine.ts'),
  ]
  process.exitCode = runBesideEngine([...scenarios, samsa, base, ...process.argv.slice(2)], {
    engine: 'docker',
    images: ['kcat:1'],
    keep: [scratch, path.dirname(base)],
  })
} finally {
  rmSync(scratch, { recursive: true, force: true })
}

/** Returns the package's folder. Its path needs escaping, and its dependencies are hoisted. */
function install(): string {
  const tarball = packSamsa(scratch)
  const cwd = path.join(scratch, 'my $HOME app')
  mkdirSync(cwd)
  writeFileSync(path.join(cwd, 'package.json'), '{}')
  runProgram('npm', ['install', '--no-audit', '--prefer-offline', '--omit=optional', tarball], {
    cwd,
  })
  return path.join(cwd, 'node_modules', 'samsa')
}

/** Gives the scripts CRLF line endings and no executable bit, as they may have on Windows. */
function damageScripts(samsa: string): void {
  for (const folder of ['bin', 'docker/bin']) {
    for (const name of readdirSync(path.join(samsa, folder))) {
      const file = path.join(samsa, folder, name)
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll('\n', '\r\n'))
      chmodSync(file, 0o600)
    }
  }
}
