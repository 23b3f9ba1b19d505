// Writes a folder of `samsa kafka-home --layout 3` in which a tutorial has stored a record, and the
// lists of the files of both layouts, using a released version:
//
//   npx tsx test/release/write-kafka-home.ts CHECKOUT test/release/COMMIT
//
// CHECKOUT is a built clone at the commit of the release. Only the files that the tutorial uses are
// kept, without bin/samsa, which names the checkout.
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput } from '../support/program.ts'
import { withServers } from './tutorial.ts'

const [checkout, target] = process.argv.slice(2) as [string, string]
const KEPT =
  /^(data\/.*|config\/(server|zookeeper)\.properties|bin\/(package\.json|(\w+-server-start|kafka-console-(producer|consumer))\.sh))$/

const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-'))
const filesIn = (layout: string) =>
  readdirSync(path.join(scratch, layout), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !['.lock', '.gitignore'].includes(entry.name))
    .map((entry) =>
      path.relative(path.join(scratch, layout), path.join(entry.parentPath, entry.name)),
    )
    .sort()
for (const layout of ['3', '4']) {
  const words = ['kafka-home', path.join(scratch, layout), '--layout', layout]
  await programOutput(process.execPath, [path.join(checkout, 'bin/samsa'), ...words])
}
const lists = { 3: filesIn('3'), 4: filesIn('4') }
writeFileSync(path.join(target, 'home.json'), `${JSON.stringify(lists)}\n`)
await withServers(path.join(scratch, '3'), (script) =>
  script('kafka-console-producer.sh --topic orders', 'tea\n'),
)
for (const file of filesIn('3').filter((one) => KEPT.test(one)))
  cpSync(path.join(scratch, '3', file), path.join(target, 'home', file))
rmSync(scratch, { recursive: true })
