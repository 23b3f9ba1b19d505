// Writes the samsa-data of a project with schemas and a producer, using a released version:
//
//   npx tsx test/release/write-project.ts CHECKOUT test/release/COMMIT
//
// CHECKOUT is a built clone at the commit of the release.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { idsOf, recordSchema } from '../cli/project/ids.ts'

const [checkout, target] = process.argv.slice(2) as [string, string]
const cwd = mkdtempSync(path.join(tmpdir(), 'samsa-'))
const samsa = (...words: string[]) =>
  execFileSync(process.execPath, [path.resolve(checkout, 'bin/samsa'), ...words], { cwd })
mkdirSync(path.join(cwd, '.git'))
writeFileSync(
  path.join(cwd, 'samsa.yaml'),
  'port: 0\nschema-registry-port: 0\nno-console: true\n' +
    'set: {offsets.topic.num.partitions: 1, log.index.size.max.bytes: 4096}\n',
)
samsa('start', '--detach')
const { register, call, producerId } = idsOf(JSON.parse(samsa('status', '--json').toString()))
const references = [{ name: 'Money', subject: 'money', version: 1 }]
const written = {
  producerId: await producerId(),
  money: await register('money', recordSchema('Money')),
  pay: await register('pay', recordSchema('Pay', 'Money'), { references }),
  gone: await register('gone', recordSchema('Gone')),
  inContext: await register(':.eu:person', recordSchema('Person')),
}
await call('DELETE', '/subjects/gone')
await call('DELETE', '/subjects/gone?permanent=true')
samsa('stop')
cpSync(path.join(cwd, 'samsa-data'), path.join(target, 'project', 'samsa-data'), {
  recursive: true,
  filter: (source) => !/samsa\.log|\.samsa-lock|\.gitignore|reserve/.test(path.basename(source)),
})
writeFileSync(path.join(target, 'project.json'), `${JSON.stringify(written, null, 2)}\n`)
rmSync(cwd, { recursive: true })
