// Writes a data directory with stored arrival times, whose records have timestamps of 2001:
//
//   npx tsx test/release/write-arrivals.ts CHECKOUT test/release/COMMIT PORT
//
// CHECKOUT is a built clone at the commit of the release.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

const [checkout, target, port] = process.argv.slice(2) as [string, string, string]
const data = path.join(target, 'arrivals', 'data')
const samsa = path.join(checkout, 'bin', 'samsa')
const start = ['start', '--data-dir', data, '--port', port, '--no-console']
const broker = spawn(process.execPath, [samsa, ...start], { stdio: 'inherit' })
const run = (args: readonly string[], input = ''): unknown =>
  execFileSync(process.execPath, [samsa, ...args, '-b', `localhost:${port}`], { input })
try {
  run(['ready', '--wait', '60'])
  run(['topics', 'create', 'old', '--partitions', '1'])
  const from = Date.now()
  run(['produce', 'old', '--json'], '{"value":"a","timestamp":1000000000000}\n')
  writeFileSync(path.join(target, 'arrivals.json'), `${JSON.stringify({ from, to: Date.now() })}\n`)
} finally {
  broker.kill()
  await once(broker, 'exit')
}
for (const name of ['.samsa-lock', '.samsa-broker', '.samsa-reserve', '.gitignore']) {
  rmSync(path.join(data, name), { force: true })
}
