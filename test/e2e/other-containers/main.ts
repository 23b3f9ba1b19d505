// Runs the Testcontainers libraries under the built `samsa run --testcontainers --other-containers`,
// beside a private Podman. It installs the suites, and then runs itself inside the namespaces.
// Usage: npx tsx test/e2e/other-containers/main.ts [CHECK]...
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import { runBesideEngine } from '../container-engine/beside-engine.ts'
import { CHECKS, type Installed, runChecks } from './checks.ts'

const words = process.argv.slice(2)
if (words[0] === '--inside') await runChecks(JSON.parse(words[1]))
else process.exitCode = installAndRun(words.length > 0 ? words : Object.keys(CHECKS))

function installAndRun(names: readonly string[]): number {
  const unknown = names.find((name) => !Object.hasOwn(CHECKS, name))
  if (unknown !== undefined) {
    throw new Error(`Unknown check '${unknown}': expected ${Object.keys(CHECKS).join(', ')}.`)
  }
  process.env['MAVEN_OPTS'] ??= '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
  const directory = mkdtempSync('/tmp/samsa-suites-')
  try {
    const suites = names.map((name): Installed => {
      const suite = CHECKS[name].suite()
      const cwd = path.join(directory, name)
      mkdirSync(cwd)
      suite.install(cwd)
      return { ...suite, name, cwd }
    })
    const self = [process.execPath, ...process.execArgv, import.meta.filename]
    const postgres = names.includes('chaos') ? ['postgres:16'] : []
    return runBesideEngine([...self, '--inside', JSON.stringify(suites)], {
      images: ['node:22-alpine', 'redis:7', 'edenhill/kcat:1.7.1', ...postgres],
      keep: suites.flatMap(({ keep }) => keep),
    })
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}
