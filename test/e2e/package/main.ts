// The packed tarball, which is the product: installed in an empty directory without install scripts, its
// entries loaded, its `samsa` started, and kcat and kafkajs produce to it, consume in a group and find all
// records after a restart; once with the native module, once without it. mosquitto_pub
// publishes to its MQTT port. The TypeScript examples run, and their copies pass their tests.
// The copies of the other examples start (script-examples.ts).
// The fixture runs in test runners and bundles (loading.ts).
// `npx tsx test/e2e/package/main.ts`; everything runs on the Node that runs this program. Needs `npm ci`, kcat and
// mosquitto_pub.
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import assert from 'node:assert/strict'
import { Kafka, logLevel } from 'kafkajs'
import { stablePort } from '../../support/port.ts'
import { linkLockedPackages, runExamples, testCopies } from './example-checks.ts'
import { checkLoading } from './loading.ts'
import { checkScriptExamples } from './script-examples.ts'
import { checkTypes } from './types.ts'
import { programOutput, startProgram, type Program } from '../../support/program.ts'
import { listFiles } from '../../support/source-tree.ts'
import { packSamsa } from './pack.ts'

/** Of each client. */
const RECORDS = 500
const PARTITIONS = 3

const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-package-'))
const home = path.join(scratch, 'empty')
const command = path.join(home, 'node_modules', '.bin', 'samsa')
const port = await stablePort()
const address = `127.0.0.1:${port}`
// How long a machine takes to connect is not what is asked here.
const retry = { initialRetryTime: 100, maxRetryTime: 2000, retries: 60 }
const kafka = new Kafka({ brokers: [address], logLevel: logLevel.ERROR, retry })

process.on('exit', () => rmSync(scratch, { recursive: true, force: true }))
await install()
checkNoInstallScripts()
checkFiles()
await loadEntries()
await checkModule()
await produceAndRestart('with-module')
await loadFormats()
await publishOverMqtt()
await checkNotices()
await checkExamples()
await checkLoading(home, scratch)
removeModule()
removeLazyLibraries()
await produceAndRestart('without-module')
await withoutDist()

async function install(): Promise<void> {
  const tarball = packSamsa(scratch)
  mkdirSync(home)
  writeFileSync(path.join(home, 'package.json'), '{ "private": true }\n')
  const words = [
    'install',
    '--ignore-scripts',
    '--omit=dev',
    '--no-audit',
    '--no-fund',
    '--fetch-retries=5',
  ]
  await programOutput('npm', [...words, tarball], {
    cwd: home,
  })
  step(`${path.basename(tarball)} is installed: ${statSync(tarball).size} bytes packed`)
}

/** Users run or copy these files, although no code imports them. */
function checkFiles(): void {
  const used = /^(bin\/|config\/|docker\/(bin\/|Dockerfile)|docs\/|examples\/|README\.md|LICENSE)/
  // npm never packs these.
  const files = listFiles().filter(
    (name) => used.test(name) && !/\/\.(npmrc|gitignore)$/.test(name),
  )
  const modeOf = (name: string) =>
    statSync(path.join(home, 'node_modules', 'samsa', name), { throwIfNoEntry: false })?.mode
  const missing = files.filter((name) => modeOf(name) === undefined)
  assert.deepEqual(missing, [], `the package lacks ${missing.join(', ')}`)
  const scripts = files.filter((name) =>
    /^(bin\/.*\.sh|docker\/bin\/.*|.*\/(run|play)\.sh)$/.test(name),
  )
  const unusable = scripts.filter((name) => (modeOf(name)! & 0o100) === 0)
  assert.deepEqual(unusable, [], `not executable: ${unusable.join(', ')}`)
  step(`the package has its ${files.length} scripts, settings, docs and example files`)
}

async function loadEntries(): Promise<void> {
  const installed = path.join(home, 'node_modules', 'samsa')
  const manifest = JSON.parse(readFileSync(path.join(installed, 'package.json'), 'utf8'))
  const version = await programOutput(process.execPath, [command, '--version'])
  assert.ok(version.includes(manifest.version), `samsa --version printed ${version}`)
  const lines = ['const assert = require("node:assert")']
  for (const [entry, forms] of Object.entries(manifest.exports)) {
    const name = JSON.stringify(path.posix.join('samsa', entry))
    // That one needs vitest, and an import.
    const isOnlyFound = typeof forms === 'string' || entry.endsWith('/vitest')
    if (isOnlyFound) lines.push(`require.resolve(${name})`)
    else {
      const names = `Object.keys(require(${name})).sort()`
      lines.push(
        `import(${name}).then((all) => assert.deepEqual(Object.keys(all).sort(), ${names}))`,
      )
    }
  }
  await programOutput(process.execPath, ['-e', lines.join('\n')], { cwd: home })
  step(`Node ${process.version} loads ${Object.keys(manifest.exports).join(' ')}`)
  const types = path.join(home, 'node_modules', '@types')
  mkdirSync(types, { recursive: true })
  symlinkSync(path.resolve('node_modules', '@types', 'node'), path.join(types, 'node'))
  const declared = path.join(home, 'node_modules', 'samsa', 'dist', 'types', 'src')
  const inside = readdirSync(declared, { recursive: true }).filter((name) =>
    /^(controller|coordinator|raft)\b.*\.d\.ts$/.test(String(name)),
  )
  assert.deepEqual(inside, [], 'a declaration for programs imports parts of the broker')
  step(
    `TypeScript ${await checkTypes(home, path.resolve('node_modules', 'typescript'))} reads them`,
  )
}

/** On Linux, npm installs the optional native module, and a broker from the package uses it. */
async function checkModule(): Promise<void> {
  const isSupported = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)
  const settings = await programOutput(process.execPath, [command, 'config'])
  const line = settings.trimEnd().split('\n').at(-1)!
  assert.equal(line, `# The native module is ${isSupported ? '' : 'not '}in use.`)
  step(line.slice(2))
}

/** pnpm fails if a package has an install script. The lock file also lists other platforms. */
function checkNoInstallScripts(): void {
  const lock = readFileSync(path.join(home, 'package-lock.json'), 'utf8')
  const { packages } = JSON.parse(lock) as { packages: Record<string, { hasInstallScript?: true }> }
  const names = Object.keys(packages).filter((name) => packages[name]!.hasInstallScript)
  assert.deepEqual(names, [], `these have an install script: ${names.join(', ')}`)
  step(`none of ${Object.keys(packages).length - 1} packages has an install script`)
}

/** With the compiled code that an earlier run has kept, as a user's second command has. */
async function loadFormats(): Promise<void> {
  const cache = path.join(scratch, 'cache of a quick run')
  const code = path.join(cache, 'samsa', 'code')
  const quick = [process.execPath, command, 'run', '--', 'true']
  await programOutput('env', [`XDG_CACHE_HOME=${cache}`, ...quick], { cwd: scratch })
  assert.notDeepEqual(readdirSync(code), [])
  writeFileSync(path.join(scratch, 'id.avsc'), '"long"')
  const place = 'ids -b $KAFKA_BROKERS --schema-registry $SCHEMA_REGISTRY_URL'
  const script = `echo 9007199254740993 | "$0" "$1" produce ${place} --value-schema id.avsc &&
    "$0" "$1" consume ${place} --from-beginning`
  const shell = ['sh', '-c', script, process.execPath, command]
  const read = await programOutput(
    'env',
    [
      `XDG_CACHE_HOME=${cache}`,
      process.execPath,
      command,
      'run',
      '--schema-registry',
      '--',
      ...shell,
    ],
    { cwd: scratch },
  )
  assert.equal(read, '9007199254740993\n')
  const dist = path.join(home, 'node_modules', 'samsa', 'dist')
  const importing = readdirSync(dist, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.cjs'))
    .filter((name) => /\bimport\("/.test(readFileSync(path.join(dist, name), 'utf8')))
  assert.deepEqual(importing, [], 'import() fails in Jest and in code that was kept')
  step('samsa produce and consume write and read Avro')
}

async function publishOverMqtt(): Promise<void> {
  const mqttPort = String(await stablePort())
  const broker = await start(['--mqtt-port', mqttPort, '--route', 'vehicles/+/obd => obd key={1}'])
  const message = ['-t', 'vehicles/v7/obd', '-m', 'rpm=900', '-q', '1']
  await programOutput('mosquitto_pub', ['-h', '127.0.0.1', '-p', mqttPort, ...message])
  assert.equal(await kcat(['-C', '-t', 'obd', '-e', '-q', '-f', '%k %s\n']), 'v7 rpm=900\n')
  assert.equal(await broker.stop(60_000), 0)
  assert.ok(!readdirSync(path.join(home, 'node_modules')).includes('mqtt-packet'))
  step('a message from mosquitto_pub reaches a Kafka topic, with no other package installed')
}

async function checkNotices(): Promise<void> {
  const file = path.join(home, 'node_modules', 'samsa', 'dist', 'THIRD-PARTY-NOTICES.txt')
  const notices = readFileSync(file, 'utf8')
  for (const name of [
    'jose',
    'yaml',
    'mqtt-packet',
    '@platformatic/dynamic-buffer',
    'which',
    'cross-spawn',
    'modern-tar',
    '@exodus/bytes',
    'diff',
    'preact',
    'acorn',
    'buffer',
    'kafkajs',
    'mqtt',
  ]) {
    const licence =
      {
        yaml: 'ISC',
        which: 'ISC',
        diff: 'BSD-3-Clause',
        '@platformatic/dynamic-buffer': 'Apache-2.0',
      }[name] ?? 'MIT'
    assert.match(notices, new RegExp(`^${name} \\d.*\\(${licence}\\)$`, 'm'))
  }
  const site = path.join(scratch, 'site')
  await programOutput(process.execPath, [command, 'learn', '--site', site])
  const ofSite = readFileSync(path.join(site, 'THIRD-PARTY-NOTICES.txt'), 'utf8')
  for (const name of ['preact', 'buffer', 'base64-js', 'ieee754', 'crc-32']) {
    assert.match(ofSite, new RegExp(`^${name} \\d.*\\)$`, 'm'))
  }
  step("the package and the lab's site include the licences of bundled packages")
}

async function checkExamples(): Promise<void> {
  await runExamples(home)
  await testCopies(path.join(home, 'node_modules', 'samsa'), scratch, linkLockedPackages)
  await checkScriptExamples(path.join(home, 'node_modules', 'samsa'), scratch)
}

/** A plain start that loaded one of these files would fail from here on. */
function removeLazyLibraries(): void {
  for (const name of [
    'jose.cjs',
    'yaml.cjs',
    'search.cjs',
    'mqtt-packet.cjs',
    'cross-spawn.cjs',
    'tar.cjs',
  ]) {
    rmSync(path.join(home, 'node_modules', 'samsa', 'dist', name))
  }
}

function removeModule(): void {
  rmSync(path.join(home, 'node_modules', '@koromix'), { recursive: true, force: true })
}

async function produceAndRestart(topic: string): Promise<void> {
  let broker = await start()
  const admin = kafka.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic, numPartitions: PARTITIONS }] })

  const byKafkajs = values('kafkajs')
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({
    topic,
    messages: byKafkajs.map((value) => ({ key: value, value })),
  })
  await producer.disconnect()
  const byKcat = values('kcat')
  await kcat(
    ['-P', '-t', topic, '-K', ' ', '-z', 'gzip'],
    byKcat.map((v) => `${v} ${v}\n`),
  )
  const all = [...byKafkajs, ...byKcat].toSorted()
  step(`kafkajs and kcat produced ${all.length} records`)

  assert.deepEqual(await readGroup(topic, 'kafkajs-group'), all)
  step('a group of kafkajs read them')
  const count = String(all.length)
  const read = ['-q', '-X', 'auto.offset.reset=earliest', '-c', count, '-G', `kcat-${topic}`, topic]
  assert.deepEqual(linesOf(await kcat(read)), all)
  step('a group of kcat read them')
  const committed = await admin.fetchOffsets({ groupId: `kafkajs-group-${topic}`, topics: [topic] })
  await admin.disconnect()

  assert.equal(await broker.stop(60_000), 0, 'SIGTERM ends the broker with 0')
  broker = await start()
  assert.deepEqual(linesOf(await kcat(['-C', '-t', topic, '-e', '-q'])), all)
  assert.deepEqual(await readGroup(topic, 'another-group'), all)
  await admin.connect()
  const kept = await admin.fetchOffsets({ groupId: `kafkajs-group-${topic}`, topics: [topic] })
  await admin.disconnect()
  const sum = kept[0]!.partitions.reduce((sum, { offset }) => sum + Number(offset), 0)
  assert.equal(sum, all.length, 'the group has committed every record')
  assert.deepEqual(kept, committed)
  assert.equal(await broker.stop(60_000), 0)
  step('after a restart both find all of them, and the offsets of the group')
}

async function start(more: readonly string[] = []): Promise<Program> {
  const words = [command, 'start', '--port', String(port), '--data-dir', path.join(scratch, 'data')]
  const broker = startProgram(process.execPath, [...words, ...more], {
    logFile: path.join(scratch, 'broker.log'),
    cwd: scratch,
    // Compiled code of an earlier run is not what a user starts with.
    env: { ...process.env, XDG_CACHE_HOME: path.join(scratch, 'cache') },
  })
  await broker.line(/\[KafkaServer id=1\] started/, 300_000)
  return broker
}

async function readGroup(topic: string, group: string): Promise<string[]> {
  const consumer = kafka.consumer({ groupId: `${group}-${topic}` })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  // One that joins again may be given some twice.
  const found = new Set<string>()
  await new Promise<void>((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      if (!payload.restart) reject(payload.error)
    })
    const eachMessage = async ({ message }: { message: { value: Buffer | null } }) => {
      found.add(String(message.value))
      if (found.size === 2 * RECORDS) resolve()
    }
    consumer.run({ eachMessage }).catch(reject)
  })
  // Commits what was read.
  await consumer.disconnect()
  return [...found].toSorted()
}

function kcat(args: readonly string[], input: readonly string[] = []): Promise<string> {
  return programOutput('kcat', ['-b', address, ...args], { input: input.join('') })
}

/** A package without dist/ says so in one sentence. */
async function withoutDist(): Promise<void> {
  const dist = path.join(home, 'node_modules', 'samsa', 'dist')
  renameSync(dist, `${dist}.hidden`)
  const run = programOutput(process.execPath, [command, '--version'])
  await assert.rejects(run, ({ message }: Error) => {
    return /\nsamsa: .*\n$/.test(message) && !/\n\s+at /.test(message)
  })
}

function values(client: string): string[] {
  // Long enough for the native module, which sends regions of 64 KB or more.
  return Array.from({ length: RECORDS }, (_, i) => `${client}-${i}-`.padEnd(600, 'x'))
}

function linesOf(text: string): string[] {
  return text.trimEnd().split('\n').toSorted()
}

function step(what: string): void {
  process.stdout.write(`ok  ${what}\n`)
}
