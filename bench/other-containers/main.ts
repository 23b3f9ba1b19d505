// Measures `samsa run --testcontainers --other-containers` on a private Podman: a container's start
// through Samsa and directly, and memory use while the relay carries 1 GB each way. Needs root on
// Debian, and a build.
// Usage: npx tsx bench/other-containers/main.ts [--runs N] [--json]
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { runBesideEngine } from '../../test/e2e/container-engine/beside-engine.ts'
import { nodeSuite, SAMSA } from '../../test/e2e/testcontainers/suites.ts'
import { median, summary } from '../method/statistics.ts'

interface Results {
  readonly starts: Record<'direct' | 'forwarded', number[]>
  readonly relay: { megabytes: number; seconds: number; samsaMiB: number; relayMiB: number }[]
}

const { values } = parseArgs({
  options: { runs: { type: 'string', default: '30' }, json: { type: 'boolean' } },
})
if (!/^[1-9]\d*$/.test(values.runs)) {
  throw new Error(`Invalid value '${values.runs}' for --runs: expected a positive integer.`)
}

const suite = nodeSuite(['measure.mjs', values.runs], path.join(import.meta.dirname, 'program'))
const cwd = mkdtempSync('/tmp/samsa-bench-')
try {
  suite.install(cwd)
  const samsa = [process.execPath, SAMSA, 'run', '--testcontainers', '--other-containers', '--']
  const command = [
    'sh',
    '-c',
    'DIRECT_HOST=$DOCKER_HOST exec "$@"',
    'sh',
    ...samsa,
    ...suite.command,
  ]
  const images = ['node:26-alpine', 'redis:7', 'edenhill/kcat:1.7.1']
  process.exitCode = runBesideEngine(command, { images, keep: suite.keep, cwd })
  if (process.exitCode === 0) {
    const json = readFileSync(path.join(cwd, 'results.json'), 'utf8')
    console.log(values.json ? json : tables(JSON.parse(json)))
  }
} finally {
  rmSync(cwd, { recursive: true, force: true })
}

function tables({ starts, relay }: Results): string {
  const ratio = median(starts.forwarded.map((ms, i) => ms / starts.direct[i]))
  return [
    '| Start of Redis | Median (ms) | Range (ms) |',
    '| --- | --- | --- |',
    ...Object.entries(starts).map(([name, all]) => {
      const { min, max } = summary(all)!
      return `| ${name} | ${median(all).toFixed(0)} | ${min.toFixed(0)} to ${max.toFixed(0)} |`
    }),
    `\nA forwarded start takes ${ratio.toFixed(2)} times a direct one (median of the pairs).\n`,
    "| MB each way | Seconds | Samsa's peak (MiB) | Relay's peak (MiB) |",
    '| --- | --- | --- | --- |',
    ...relay.map((row) => `| ${Object.values(row).map(Math.round).join(' | ')} |`),
  ].join('\n')
}
