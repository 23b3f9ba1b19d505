// Runs the Testcontainers libraries under the built `samsa run --testcontainers --other-containers`,
// beside a private Podman and a private Docker Engine. It installs the suites, and then runs itself
// inside the namespaces.
// Usage: npx tsx test/e2e/other-containers/main.ts [podman|docker] [CHECK]...
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import { type EngineName, ENGINES, runBesideEngine } from '../container-engine/beside-engine.ts'
import { CHECKS, type Installed, runChecks } from './checks.ts'

const words = process.argv.slice(2)
if (words[0] === '--inside') await runChecks(JSON.parse(words[1]))
else process.exitCode = runOnEngines()

function runOnEngines(): number {
  const chosen = ENGINES.filter((engine) => engine === words[0])
  const names = words.slice(chosen.length)
  const codes = (chosen.length > 0 ? chosen : ENGINES).map((engine) =>
    installAndRun(engine, names.length > 0 ? names : Object.keys(CHECKS)),
  )
  // A skipped engine (77) must not hide a failure on the other.
  return codes.find((code) => code !== 0 && code !== 77) ?? Math.max(...codes)
}

function installAndRun(engine: EngineName, names: readonly string[]): number {
  const unknown = names.find((name) => !Object.hasOwn(CHECKS, name))
  if (unknown !== undefined) {
    throw new Error(`Unknown check '${unknown}': expected ${Object.keys(CHECKS).join(', ')}.`)
  }
  process.env['MAVEN_OPTS'] ??= '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
  const directory = mkdtempSync('/tmp/samsa-suites-')
  try {
    const runnable = names.filter((name) => (CHECKS[name].onlyOn ?? engine) === engine)
    const suites = runnable.map((name): Installed => {
      const suite = CHECKS[name].suite()
      const cwd = path.join(directory, name)
      mkdirSync(cwd)
      suite.install(cwd)
      return { ...suite, name, cwd }
    })
    const self = [process.execPath, ...process.execArgv, import.meta.filename]
    const postgres = names.includes('chaos') ? ['postgres:16'] : []
    return runBesideEngine([...self, '--inside', JSON.stringify(suites)], {
      engine,
      images: ['node:26-alpine', 'redis:7', 'edenhill/kcat:1.7.1', ...postgres],
      keep: suites.flatMap(({ keep }) => keep),
    })
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}
