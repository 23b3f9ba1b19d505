// Checks that `samsa produce --generate` has level memory at ten times the records, in each schema
// format. Requires a build. Usage: `npx tsx bench/generate/main.ts [RECORDS]`, where RECORDS is the
// size of the smaller run.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { ORDER_SCHEMAS } from '../../test/e2e/schema-registry/order-schemas.ts'
import { startProgram } from '../../test/support/program.ts'

const SMALL = Number(process.argv[2] ?? 100_000)
/** Ten times the records may grow the heap's young generation, but must not be kept. */
const MAX_MEMORY_RATIO = 1.5
const PROBE = `data:text/javascript,process.on('exit',()=>console.log(JSON.stringify(process.resourceUsage())))`

const home = mkdtempSync(path.join(tmpdir(), 'samsa-bench-generate-'))
const start = ['start', '--port', '0', '--no-console', '--data-dir', path.join(home, 'data')]
const broker = startProgram(process.execPath, ['bin/samsa', ...start], {
  logFile: path.join(home, 'broker.log'),
})
try {
  const [, servers] = await broker.line(/listening +(\S+)/, 120_000)
  for (const [format, text] of Object.entries(ORDER_SCHEMAS)) {
    const file = path.join(home, `order.${format}`)
    writeFileSync(file, text)
    const small = await generate(servers!, file, SMALL)
    const large = await generate(servers!, file, 10 * SMALL)
    const ratio = large.megabytes / small.megabytes
    if (ratio > MAX_MEMORY_RATIO) process.exitCode = 1
    console.log(
      `${format.padEnd(6)}${small.megabytes} MB, then ${large.megabytes} MB: ${ratio.toFixed(2)} ` +
        `${ratio > MAX_MEMORY_RATIO ? 'ABOVE' : 'within'} ${MAX_MEMORY_RATIO}; ` +
        `${large.perCpuSecond} records per CPU second`,
    )
  }
} finally {
  await broker.stop()
  rmSync(home, { recursive: true, force: true })
}

async function generate(servers: string, file: string, count: number) {
  const words = [
    'produce',
    'orders',
    '-b',
    servers,
    '--value-schema',
    file,
    '--generate',
    `${count}`,
  ]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    '--import',
    PROBE,
    'bin/samsa',
    ...words,
  ])
  assert.match(stderr, new RegExp(`^${count} records sent to`, 'm'))
  const { maxRSS, userCPUTime, systemCPUTime } = JSON.parse(stdout) as NodeJS.ResourceUsage
  return {
    megabytes: Math.round(maxRSS / 1024),
    perCpuSecond: Math.round((count * 1e6) / (userCPUTime + systemCPUTime)),
  }
}
