// samsa.yaml: its keys, its precedence and its limits, up to the plan of a start.
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Ajv } from 'ajv'
import { describe, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { StartFailure } from '../../../base/start-failure.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { readProjectFile } from '../../../src/project/file.ts'
import { rejectEscapingLinks } from '../../../src/project/limits.ts'
import { settingsOf } from '../../../src/cli/start/launch.ts'
import { planStart } from '../../../src/cli/start/plan.ts'
import { brokerKey, brokerKeyNames } from '../../../src/config/keys/index.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { skipWithout } from '../../support/platform.ts'
import { sampleOf, sampleSize } from '../../support/sample.ts'
import { fakeContext } from '../fake-context.ts'
import { repository } from './harness.ts'
import { projectSchema } from './schema.ts'

function project(text: string, environment = {}) {
  const context = fakeContext({ environment })
  context.addFile('samsa.yaml', text)
  context.addFile('seed/seed.yaml', '')
  return context
}

const plan = (text: string, words: string[] = [], environment = {}) =>
  planStart(project(text, environment), words)

const FULL = `
port: 19092
data-dir: var/kafka
seed: seed
like: 3.9
memory: false
log-level: warn
schema-registry-port: 0
mqtt-port: 1883
route: ['a/# => a', 'b/# => b']
set:
  num.partitions: 3
  log.cleanup.policy: [compact, delete]
override: [no.such.key=1]
`

describe('the keys', () => {
  test('are the options of samsa start', async () => {
    const { config, options, directory } = await plan(FULL)
    expect(config.listeners).toMatchObject([{ host: 'localhost', port: 19_092 }])
    expect([config.logDirectories, directory]).toEqual([['./var/kafka'], './samsa-data'])
    const keys = ['samsa.like', 'samsa.log.level', 'num.partitions', 'log.cleanup.policy'] as const
    expect(keys.map((key) => config.text(key))).toEqual(['3.9', 'warn', '3', 'compact,delete'])
    expect(config.warnings).toEqual([expect.stringContaining('no.such.key (from samsa.yaml:14)')])
    expect(options).toMatchObject({
      seed: './seed',
      route: ['a/# => a', 'b/# => b'],
      'schema-registry-port': '0',
    })
  })

  test.each([
    ['as saved on Windows', `\uFEFF${FULL.replaceAll('\n', '\r\n').replace('var/', 'var\\')}`],
    ['with quotes', FULL.replace('19092', '"19092"').replace('3.9', "'3.9'")],
  ])('mean the same %s', async (_, text) => {
    const [one, other] = [await plan(text), await plan(FULL)]
    expect([one.options, one.config.explicit]).toEqual([other.options, other.config.explicit])
  })

  test('have a JSON Schema that is generated from the declaration', async () => {
    const schema = projectSchema()
    await expect(`${JSON.stringify(schema, null, 2)}\n`).toMatchFileSnapshot(
      '../../../config/samsa.schema.json',
    )
    const isValid = new Ajv({ allowUnionTypes: true }).compile(schema)
    const files = [FULL, '', 'prot: 1', 'port: a', 'detach: true', 'log-level: loud']
    expect(files.map((text) => isValid(parse(text)))).toEqual([
      true,
      true,
      false,
      false,
      false,
      false,
    ])
  })

  test.each([
    ['prot: 1', 'Did you mean port?'],
    ['schemaRegistryPort: 1', 'Did you mean schema-registry-port?'],
    ['schema-registry: true', 'Did you mean schema-registry-port?'],
    ['num.partitions: 3', 'below the key set'],
    ['topic: a', 'Declare topics in seed.yaml'],
    ['schemas: {}', 'Declare schemas in seed.yaml'],
    ['detach: true', 'samsa start --detach'],
    ['secure: true', 'samsa start --secure'],
    ['port: 70000', 'expected an integer from 0 to 65535'],
    ['port:', 'The value is missing'],
    ['memory: maybe', 'expected one of true, false'],
    ['like: 1.0', 'samsa.like'],
    ['log-level: loud', 'samsa.log.level'],
    ['set: {num.partition: 3}', 'Did you mean num.partitions?'],
    ['set: {num.partitions: x}', "Invalid value 'x'"],
    ['set: [num.partitions]', 'Expected a map'],
    ['seed: sead', 'does not exist'],
    ['route: a => b', 'requires --mqtt-port'],
    ["{mqtt-port: 0, route: 'a -> b'}", 'a -> b'],
    ['{console-port: 0, no-console: true}', 'cannot be used together'],
    ['port: [', 'Invalid YAML'],
  ])('a mistake such as %s names its line', async (line, message) => {
    const failure = await plan(`# Kafka\n\n${line}`).catch((error) => error)
    expect(failure.message).toContain('samsa.yaml:3')
    expect(failure.message).toContain(message)
    expect(failure.exitCode).toBe(2)
  })
})

describe('the precedence', () => {
  const FILE = 'port: 1000\nlog-level: warn\nset: {num.partitions: 2, message.max.bytes: 2000}'
  const ENVIRONMENT = {
    KAFKA_NUM_PARTITIONS: '3',
    KAFKA_LISTENERS: 'PLAINTEXT://localhost:2000',
    SAMSA_LOG_LEVEL: 'error',
  }
  const valuesOf = ({ config }) => [
    config.listeners[0].port,
    ...['samsa.log.level', 'num.partitions', 'message.max.bytes'].map((key) => config.get(key)),
  ]

  test('is the command line, the environment and then the file, by key', async () => {
    const words = ['--port=3000', '--log-level=debug', '--set=num.partitions=4']
    expect(valuesOf(await plan(FILE))).toEqual([1000, 'warn', 2, 2000])
    expect(valuesOf(await plan(FILE, [], ENVIRONMENT))).toEqual([2000, 'error', 3, 2000])
    expect(valuesOf(await plan(FILE, words, ENVIRONMENT))).toEqual([3000, 'debug', 4, 2000])
  })

  test('lets either option of the console replace the other', async () => {
    expect((await plan('no-console: true', ['--console-port=1'])).options['no-console']).toBe(false)
    expect(
      (await plan('console-port: 1', ['--no-console'])).options['console-port'],
    ).toBeUndefined()
  })

  test.each([
    [['--data-dir', 'mirror'], {}],
    [['--set', 'log.dirs=mirror'], {}],
    [['server.properties'], {}],
    [[], { SAMSA_CONTAINER: 'true' }],
    [[], { SERVER_LOG_OF_SAMSA: 'server.log' }],
  ])('ignores the file with %j and %j', async (words, environment) => {
    const context = project('seed: seed\nmistake: 1', environment)
    context.addFile('server.properties', '')
    expect((await planStart(context, words)).options.seed).toBeUndefined()
  })

  test("never gives a mirror the project's seed", async () => {
    const context = project('seed: seed', { KAFKA_LOG_DIRS: 'mirror' })
    context.addFile('mirror/samsa.mirror.json', '{}')
    await expect(planStart(context, [])).rejects.toThrow('mirror holds a mirror')
  })

  test('an edit of the routes file makes another broker', async () => {
    const context = project('{mqtt-port: 0, routes: routes.txt}')
    context.addFile('routes.txt', 'a/# => a')
    const [before, same] = [await planStart(context, []), await planStart(context, ['--detach'])]
    context.addFile('routes.txt', 'a/# => b')
    expect(settingsOf(context, same)).toEqual(settingsOf(context, before))
    expect(settingsOf(context, await planStart(context, []))).not.toEqual(
      settingsOf(context, before),
    )
  })

  test('samsa config shows the values of the file', async () => {
    const context = project(FILE)
    await runCommand(context, ['config'])
    expect(context.printed.out).toContain('\nnum.partitions=2  # file\n')
  })
})

describe('a cloned file', () => {
  test.each([
    'data-dir: ../other',
    'data-dir: /tmp/other',
    'data-dir: a,/tmp/other',
    'data-dir: ~/other',
    String.raw`seed: C:\seed`,
    String.raw`seed: a\..\..\seed`,
    '{mqtt-port: 0, routes: ../routes}',
    '{mqtt-port: 0, mqtt-host: 0.0.0.0}',
    "set: {listeners: 'PLAINTEXT://:9092'}",
    "set: {listeners: 'A://localhost:1,B://[::]:2'}",
    "override: {listeners: 'PLAINTEXT://localhost.example.com:1'}",
    "set: {advertised.listeners: 'PLAINTEXT://kafka.invalid:9092'}",
    "{mqtt-port: 0, mqtt-origin: 'https://site.invalid'}",
    "{mqtt-port: 0, mqtt-origin: ['http://localhost:3000', '*']}",
    'set: {log.dirs: /tmp/other}',
    'set: {samsa.container: true}',
    'set: {listener.name.a.ssl.keystore.location: /etc/key.pem}',
    "set: {sasl.oauthbearer.jwks.endpoint.url: 'file:///etc/keys'}",
  ])('cannot have %s', async (line) => {
    await expect(plan(line)).rejects.toThrow(
      /^samsa.yaml:1: .*(command line|to samsa start|data-dir)/,
    )
  })

  test('can name loopback and its own files, and the command line can name anything', async () => {
    const text = "set: {listeners: 'PLAINTEXT://[::1]:1', ssl.keystore.location: tls/key.pem}"
    expect((await plan(text)).config.get('ssl.keystore.location')).toBe('./tls/key.pem')
    const { config } = await plan(text, ['--set=listeners=PLAINTEXT://:2'])
    expect(config.listeners).toMatchObject([{ host: '', port: 2 }])
  })

  test('can advertise loopback, and allow its origins', async () => {
    const advertised = "set: {advertised.listeners: 'PLAINTEXT://127.0.0.1:9092'}"
    const { options } = await plan(
      `${advertised}\nmqtt-port: 0\nmqtt-origin: http://localhost:3000`,
    )
    expect(options['mqtt-origin']).toEqual(['http://localhost:3000'])
  })

  test('has a declared limit for each key that is named like a path or an address', () => {
    const isNamedSo = /(^|\.)(location|file|path|dirs?|url|listeners|servers|voters|host)$/
    const unlimited = brokerKeyNames().filter((name) => {
      const { used, holds, notInFile } = brokerKey(name)!
      return used && isNamedSo.test(name) && holds === undefined && notInFile === undefined
    })
    // These only refer to directories and addresses that the broker already has.
    expect(unlimited).toEqual(['cordoned.log.dirs', 'samsa.container.host'])
  })

  test('opens no other address or directory with any key', async () => {
    const values = ['true', 'kafka', '3', '/tmp/other', 'A://:1', '1@a:1,2@b:1', 'controller', 'A']
    let accepted = 0
    for (const key of sampleOf(brokerKeyNames())) {
      for (const value of values) {
        const planned = await plan(JSON.stringify({ set: { [key]: value } })).catch((error) => {
          if (error.exitCode !== 2) throw error
          return undefined
        })
        if (planned === undefined) continue
        const { listeners, logDirectories, metadataDirectory } = planned.config
        const reached = new Set([
          ...listeners.map(({ host }) => host),
          ...logDirectories,
          metadataDirectory,
        ])
        if (reached.size !== 2 || !reached.has('localhost') || !reached.has('./samsa-data'))
          expect.fail(`${key}=${value} reaches ${[...reached].join()}`)
        accepted++
      }
    }
    expect(accepted).toBeGreaterThan(sampleSize(500, 20))
  })

  test('cannot leave the project through a link', async (testContext) => {
    skipWithout(testContext, 'symbolic links')
    const home = fs.realpathSync(fs.mkdtempSync(path.join(tmpdir(), 'samsa-')))
    onTestFinished(() => fs.rmSync(home, { recursive: true }))
    const folder = path.join(home, 'project')
    fs.mkdirSync(path.join(folder, 'data'), { recursive: true })
    fs.symlinkSync(home, path.join(folder, 'out'))
    fs.symlinkSync('data', path.join(folder, 'in'))
    const context = fakeContext({ fs: nodeFileSystem() })
    const read = (text: string) => {
      fs.writeFileSync(path.join(folder, 'samsa.yaml'), text)
      return readProjectFile(context, folder)
    }
    await read('data-dir: in/new')
    for (const text of ['seed: out', 'data-dir: out/new/deeper'])
      await expect(read(text)).rejects.toThrow(`out is a link to ${home}`)
    const check = (name: string) => () =>
      rejectEscapingLinks(context, folder, path.join(folder, name))
    const segment = path.join(folder, 'data', 'orders-0', '00000000000000000000.log')
    fs.mkdirSync(path.dirname(segment))
    fs.symlinkSync('..', path.join(folder, 'data', 'orders-0', 'up'))
    expect(check('data')).not.toThrow()
    fs.symlinkSync(path.join(home, 'new'), segment)
    expect(check('data')).toThrow('0.log is a link')
    fs.rmSync(segment)
    expect(check('out')).toThrow('is a link')
    fs.symlinkSync(path.join(home, 'new'), path.join(folder, 'data', 'samsa.log'))
    expect(check('data')).toThrow('samsa.log is a link')
  })
})

describe('without a running broker', () => {
  test.each(['topics empty jobs', 'produce jobs', 'env', 'ready', 'seed seed', 'console'])(
    'samsa %s does not try the default address',
    async (line) => {
      const context = { ...project(''), network: () => expect.fail('It connects') }
      expect(await runCommand(context, line.split(' '))).toBe(1)
      expect(context.printed.error).toContain("Run 'bin/samsa start --detach'")
    },
  )

  test('and without the file, a command that deletes names the default address', async () => {
    for (const [line, isNamed] of [
      ['topics empty a -y', true],
      ['groups delete g', true],
      ['topics list', false],
      ['topics delete a -b a:1', false],
    ] as const) {
      const context = fakeContext({ network: () => Promise.reject(new StartFailure('Offline.')) })
      await runCommand(context, line.split(' '))
      expect(
        context.printed.error.startsWith('Using the broker at the default address, localhost:9092'),
      ).toBe(isNamed)
    }
  })
})

test('samsa.yaml is not read as a properties file', async () => {
  await expect(plan('port: 1', ['samsa.yaml'])).rejects.toThrow("without the file's name")
})

describe('samsa init', () => {
  async function init(files: Record<string, string>) {
    const context = fakeContext()
    for (const [name, text] of Object.entries(files)) context.addFile(name, text)
    const code = await runCommand(context, ['init'])
    return { code, context, seed: (await planStart(context, [])).options.seed }
  }

  test.each([
    [{}, './seed'],
    [{ 'seed/seed.yaml': 'topics: {a: 1}' }, './seed'],
    [{ 'test/kafka data/seed.yml': 'topics: {a: 1}' }, './test/kafka data'],
    [{ 'seed.yaml': 'topics: {a: 1}' }, '.'],
    [{ 'seed/seed.yaml': 'customers: [ann]' }, './kafka-seed'],
    [{ 'app/samsa.yaml': '', 'app/seed/seed.yaml': 'topics: {a: 1}' }, './seed'],
  ])('with the files %j uses the seed %s', async (files, seed) => {
    expect(await init(files)).toMatchObject({ code: 0, seed })
  })

  const IGNORED = 'samsa-data/\nsamsa-data-secure/\nsamsa-cluster/\n'

  test.each([
    [{}, IGNORED],
    [{ '.gitignore': 'dist/' }, `dist/\n${IGNORED}`],
    [{ '.gitignore': 'samsa-data\r\n' }, 'samsa-data\r\nsamsa-data-secure/\r\nsamsa-cluster/\r\n'],
    [{ '.gitignore': IGNORED }, IGNORED],
  ])('with the files %j ignores the data folders', async (files, text) => {
    const { context } = await init(files)
    expect(readFile(context.fs, '.gitignore')?.toString()).toBe(text)
  })

  test("in a subfolder, adds to the repository's .gitignore instead of hiding it", async () => {
    const { root, ok } = await repository({ '.gitignore': '.env\n', 'app/main.py': '' })
    expect(await ok('init', { folder: 'app' })).toContain('data folders to ../.gitignore.')
    expect(fs.readFileSync(path.join(root, '.gitignore'), 'utf8')).toBe(`.env\n${IGNORED}`)
    expect(fs.existsSync(path.join(root, 'app/.gitignore'))).toBe(false)
  })

  test('overwrites nothing', async () => {
    const { code, context, seed } = await init({ 'samsa.yaml': 'port: 1' })
    expect([code, seed, context.fs.stat('seed')]).toEqual([1, undefined, undefined])
  })
})
