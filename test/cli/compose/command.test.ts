import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import {
  type Capture,
  captureWith,
  findCompose,
  readProject,
} from '../../../src/cli/compose/compose-program.ts'
import { imageBuild } from '../../../src/cli/compose/image-build.ts'
import { readText } from '../../../src/config/text-file.ts'
import { fakeContext } from '../fake-context.ts'
import { KAFKA, PACKAGE, projectWith, type Services } from './harness.ts'

describe('the override file', () => {
  test('is loaded automatically, and a second run neither reads nor changes it', async () => {
    const { apply, calls } = projectWith()
    const first = await apply()
    expect(first.report.file).toBe('compose.override.yaml')
    expect(first.report.commands.start.join(' ')).toBe('docker compose up -d')
    expect(await apply()).toEqual(first)
    expect([...new Set(calls)]).toEqual([
      'docker compose version --short',
      'docker compose -f compose.yaml --profile * config --format json',
      'docker compose -f compose.yaml -f compose.override.yaml --profile * config --quiet',
    ])
  })

  test.each(['compose.override.yaml', 'docker-compose.override.yml'])(
    "comes after the user's %s",
    async (own) => {
      const { apply, context } = projectWith()
      context.addFile(own, 'mine')
      const { start, undo } = (await apply()).report.commands
      expect(start.join(' ')).toBe(
        `docker compose -f compose.yaml -f ${own} -f compose.samsa.yaml up -d`,
      )
      expect(undo.join(' ')).toBe(`docker compose -f compose.yaml -f ${own} up -d`)
      expect(readText(context, own)).toBe('mine')
    },
  )

  test('must be deleted if the user adds an override later', async () => {
    const { apply, context } = projectWith()
    await apply()
    context.addFile('docker-compose.override.yml', 'mine')
    await expect(apply()).rejects.toThrow("Delete Samsa's compose.override.yaml")
  })

  test('never replaces a file that the user wrote or edited', async () => {
    const { apply, context } = projectWith()
    const { text, report } = await apply()
    context.addFile(report.file, `${text}# mine\n`)
    await expect(apply()).rejects.toThrow('was edited after Samsa wrote it')
    expect(readText(context, report.file)).toContain('# mine')
    context.addFile('compose.samsa.yaml', '')
    await expect(apply('-f', 'compose.yaml')).rejects.toThrow('was not written by Samsa')
  })

  test('is recognized with CRLF line endings, and among the -f files', async () => {
    const { apply, context } = projectWith()
    const first = await apply('-f', 'compose.yaml')
    context.addFile(first.report.file, first.text.replaceAll('\n', '\r\n'))
    expect(await apply('-f', 'compose.yaml', '-f', first.report.file)).toEqual(first)
  })

  test('follows -f, then COMPOSE_FILE, then .env', async () => {
    const environment: Record<string, string> = {}
    const { apply, context } = projectWith(undefined, { environment })
    for (const name of ['a.yml', 'b.yml']) context.addFile(name, '')
    context.addFile('.env', 'COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE="a.yml,b.yml"\n')
    expect((await apply('-p', 'shop')).report.commands.start.join(' ')).toBe(
      'docker compose -p shop -f a.yml -f b.yml -f a.samsa.yml up -d',
    )
    environment['COMPOSE_FILE'] = 'b.yml'
    expect((await apply()).report.file).toBe('b.samsa.yml')
    expect((await apply('-f', 'compose.yaml')).report.file).toBe('compose.samsa.yaml')
  })

  test.each([
    ' \nCOMPOSE_FILE=a.yml',
    '  # files\nCOMPOSE_FILE=a.yml',
    'NAME\r\n  export COMPOSE_FILE = a.yml\r\n',
    'COMPOSE_FILE: a.yml # own',
  ])('finds COMPOSE_FILE in %j', async (text) => {
    const { apply, context } = projectWith()
    context.addFile('a.yml', '')
    context.addFile('.env', `A=1\n${text}`)
    expect((await apply()).report.file).toBe('a.samsa.yml')
  })

  test.each([
    'COMPOSE_FILE=a.yml\nCOMPOSE_FILE=${COMPOSE_FILE},b.yml',
    'A=a\nCOMPOSE_FILE="$A.yml,${MISSING:-${SHELL_B}}.yml" # own',
    'SHELL_B=c\nEMPTY=\nCOMPOSE_FILE=a.yml${EMPTY:+,c.yml}${EMPTY-c}${SHELL_B:+,$SHELL_B.yml}',
    'NOTE=\'x\nCOMPOSE_FILE=$c\'\nCOMPOSE_FILE=a.yml,${SHELL_B:?}.yml\nEND="\nCOMPOSE_FILE=c"',
  ])('replaces the variables in %j', async (text) => {
    const { apply, context } = projectWith(undefined, { environment: { SHELL_B: 'b' } })
    for (const name of ['a.yml', 'b.yml']) context.addFile(name, '')
    context.addFile('.env', `COMPOSE_PATH_SEPARATOR=,\n${text}`)
    expect((await apply()).report.commands.undo.join(' ')).toContain('-f a.yml -f b.yml up')
  })

  test('follows --profile, then COMPOSE_PROFILES, then .env', async () => {
    const environment: Record<string, string> = {}
    const { apply, context } = projectWith(
      { kafka: { ...KAFKA, profiles: ['infra'] } },
      { environment },
    )
    const warns = async (...words: string[]) =>
      (await apply(...words)).warnings.includes('--profile')
    context.addFile('.env', 'COMPOSE_PROFILES=web, infra')
    expect([await warns(), await warns('-f', 'compose.yaml')]).toEqual([false, false])
    expect(await warns('--profile', 'web')).toBe(true)
    environment['COMPOSE_PROFILES'] = 'web'
    expect(await warns()).toBe(true)
  })

  test('does not overwrite a link whose target is missing', async () => {
    const { apply, context } = projectWith()
    vi.spyOn(context.fs, 'readdir').mockReturnValue(['compose.yaml', 'compose.override.yaml'])
    await expect(apply()).rejects.toThrow('was not written by Samsa')
  })

  test('names the variables that Compose replaced with empty text', async () => {
    const errors =
      'level=warning msg="The \\"HOST_IP\\" variable is not set. Defaulting to a blank string."\n'
    const capture: Capture = async () => ({ isOk: true, text: '{}', errors: errors.repeat(2) })
    const { warnings } = await readProject(capture, [])
    expect(warnings).toEqual([expect.stringContaining('not set: HOST_IP. ')])
  })

  test('says how to start a broker that is in a profile', async () => {
    const { apply } = projectWith({ kafka: { ...KAFKA, profiles: ['infra'] } })
    expect((await apply()).warnings).toContain("'--profile infra'")
    expect((await apply('--profile', 'infra')).warnings).not.toContain('--profile')
  })

  test('lists all mounts if Compose cannot merge them', async () => {
    const certs = { type: 'bind', source: '/certs', target: '/certs' }
    const volumes = [certs, { type: 'volume', source: 'old', target: '/tmp/kafka-logs' }]
    const { kafka } = await projectWith({ kafka: { ...KAFKA, volumes } }, {}, (text) =>
      text.includes('volumes: !override'),
    ).apply()
    expect(kafka.volumes.map(({ source }) => source)).toEqual([
      '/certs',
      'samsa-kafka-data',
      'samsa-kafka-tmp-kafka-logs',
    ])
  })

  test('is removed if Compose rejects it', async () => {
    const { apply, context } = projectWith(undefined, {}, () => false)
    await expect(apply()).rejects.toThrow(/Compose rejects .*\nconflict/)
    expect(context.fs.stat('compose.override.yaml')).toBeUndefined()
  })

  test('copies no secret', async () => {
    const environment = { KAFKA_SSL_KEY_PASSWORD: 'hunter2', KAFKA_ZOOKEEPER_CONNECT: 'zk' }
    const { apply } = projectWith({
      a: { ...KAFKA, environment, command: ['echo hunter2; /etc/kafka/docker/run'] },
      b: { ...KAFKA, environment, healthcheck: { test: ['CMD', 'kcat', 'hunter2'] } },
      c: { image: 'redpanda', command: ['redpanda start --set password=hunter2'] },
      d: { image: 'redpanda', command: ['acl user create me -p hunter2'] },
    })
    expect(JSON.stringify(await apply())).not.toContain('hunter2')
  })
})

describe('the image', () => {
  test('is built from the package, whose path is escaped, and is never pulled', async () => {
    const { kafka, text } = await projectWith().apply()
    expect(text).toContain('build: !override\n')
    expect(kafka).toMatchObject({
      pull_policy: 'never',
      build: { context: PACKAGE.split('$').join('$$') },
    })
    expect(kafka['image']).toMatch(/^localhost\/samsa:/)
  })

  test('gets a new tag when the package changes', () => {
    const root = mkdtempSync(path.join(tmpdir(), 'samsa-package-'))
    onTestFinished(() => rmSync(root, { recursive: true }))
    const before = imageBuild(root)('kafka')
    expect(imageBuild(root)('kafka')).toEqual(before)
    writeFileSync(path.join(root, 'package.json'), '{}')
    expect(imageBuild(root)('kafka')).not.toEqual(before)
  })

  test("cannot be built from Yarn's archive", () => {
    expect(() => imageBuild('/cache/samsa.zip/node_modules/samsa')).toThrow('yarn unplug samsa')
  })
})

describe('the console', () => {
  const consolePort = async (...words: string[]) =>
    Number(new URL((await projectWith().apply(...words)).report.replaced[0]!.consoleUrl!).port)

  test('avoids ports in use, and keeps its port while its container runs', async () => {
    const network = await fakeContext().network()
    const occupy = (port: number) => network.listen({ host: '127.0.0.1', port }, () => undefined)
    const first = await consolePort()
    const web = { image: 'web', ports: [{ target: 80, published: `${first - 2}-${first + 1}` }] }
    const { apply } = projectWith({ kafka: KAFKA, web }, { network: async () => network })
    const ports = [`127.0.0.1:${first + 3}:${first + 3}`]
    await occupy(first + 2)
    expect((await apply()).kafka['ports']).toEqual(ports)
    await occupy(first + 3)
    expect((await apply()).kafka['ports']).toEqual(ports)
  })

  test('has another port in each project, even if none of them is running', async () => {
    const names = ['shop', 'billing', 'shop-2', 'search']
    const ports = await Promise.all(names.map((name) => consolePort('-p', name)))
    expect(new Set(ports).size).toBe(names.length)
  })

  test("is disabled on the host's network, or else gets a warning", async () => {
    const host = { ...KAFKA, network_mode: 'host' }
    const own = { ...host, command: ['/etc/kafka/docker/run'] }
    const { kafka, warnings } = await projectWith({ kafka: host, own }).apply()
    expect(kafka['command']).toContain('--no-console')
    expect(warnings).toContain('own: The console may listen on all interfaces')
  })

  test.each([{ network_mode: 'host' }, { network_mode: 'service:app' }, { scale: 2 }])(
    'is not published with %j',
    async (more) => {
      const { kafka, warnings } = await projectWith({ kafka: { ...KAFKA, ...more } }).apply()
      expect(kafka['ports']).toBeUndefined()
      expect(warnings).toContain('The console is not published')
    },
  )
})

test('prints what it replaced, and how to start and undo, in 80 columns', async () => {
  const text = await projectWith().print()
  expect(text).toContain('kafka (broker)\n  replaces  apache/kafka:3.9.1\n')
  expect(text).toContain('builds the image):\n  docker compose up -d\n')
  expect(text).toContain('To undo, delete compose.override.yaml')
  expect(text).not.toMatch(/.{81}/)
})

describe('errors', () => {
  const printing =
    (text: string, isOk = true): Capture =>
    async () => ({ isOk, text })

  test('writes nothing for a project without Kafka', async () => {
    const { apply, context } = projectWith({ db: { image: 'postgres' } })
    await expect(apply()).rejects.toThrow(/Found no Kafka broker.*\n.*services: db\./)
    expect(context.fs.stat('compose.override.yaml')).toBeUndefined()
  })

  test('reports a missing Compose file', async () => {
    const { apply, context } = projectWith()
    context.fs.unlink('compose.yaml')
    await expect(apply()).rejects.toThrow('Found no compose.yaml')
    context.addFile('docker-compose-kafka.yml', '')
    context.addFile('docker-compose-kafka.samsa.yml', '')
    await expect(apply()).rejects.toThrow(/This folder has docker-compose-kafka\.yml\.$/)
    await expect(apply('-f', 'x.yml')).rejects.toThrow('Cannot read x.yml: no such file.')
  })

  test('reports a missing Compose', async () => {
    const missing = () => captureWith({})([path.join(PACKAGE, 'missing')])
    await expect(findCompose(missing)).rejects.toThrow("Cannot run 'docker compose'")
  })

  test.each(['1.29.2', '2.9.0', 'v2.24.3-desktop.1'])('rejects Compose %s', async (version) => {
    await expect(findCompose(printing(version))).rejects.toThrow('too old for the !override tag')
  })

  test('accepts a Compose that was built without a version number', async () => {
    expect(await findCompose(printing('dev'))).toEqual(['docker', 'compose'])
  })

  test('falls back to docker-compose', async () => {
    const capture: Capture = async ([program]) => ({ isOk: program !== 'docker', text: '5.0.1' })
    expect(await findCompose(capture)).toEqual(['docker-compose'])
  })

  test("passes on Compose's error, unless only an unused profile is invalid", async () => {
    await expect(readProject(printing('bad key', false), [])).rejects.toThrow('project:\nbad key')
    await expect(readProject(printing('name: x'), [])).rejects.toThrow('as JSON')
    const capture: Capture = async (words) => ({ isOk: !words.includes('*'), text: '{}' })
    expect((await readProject(capture, [])).hasAllProfiles).toBe(false)
  })
})

describe('files from earlier runs', () => {
  test('are named if the project no longer has Kafka', async () => {
    const services: Services = { kafka: KAFKA, db: { image: 'postgres' } }
    const { apply } = projectWith(services)
    await apply()
    delete services['kafka']
    for (const words of [[], ['-f', 'compose.yaml']]) {
      await expect(apply(...words)).rejects.toThrow(/still.*Delete\scompose.override.yaml\./s)
    }
  })

  test('are part of the undo, unless they belong to another Compose file', async () => {
    const { apply, print, context } = projectWith()
    await apply()
    expect(await print('-f', 'compose.yaml')).toContain(
      'To undo, delete compose.samsa.yaml and compose.override.yaml and run:',
    )
    expect((await apply()).report.earlierFiles).toEqual(['compose.samsa.yaml'])
    context.addFile('other.yaml', '')
    expect((await apply('-f', 'other.yaml')).report.earlierFiles).toEqual([])
  })
})

test('keeps an option and its value on one line', async () => {
  const { print, context } = projectWith()
  const file = 'docker-compose.with-a-long-name.yml'
  context.addFile(file, '')
  expect(await print('-f', file)).not.toContain('-f \\\n')
})

test.each([
  [{ KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092' }, false],
  [{ KAFKA_ADVERTISED_LISTENERS: 'SSL://kafka:9092' }, false],
  [{ KAFKA_LISTENERS: 'SSL://:9092, PLAINTEXT://:9094' }, true],
  [{ KAFKA_LISTENERS: 'UNMAPPED://:9092' }, true],
  [
    {
      KAFKA_LISTENERS: 'plaintext://:9092,QUORUM://:9093',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'quorum',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:SASL_SSL, QUORUM:PLAINTEXT',
    },
    false,
  ],
])('publishes no console if all listeners are secured: %j', async (environment, isPublished) => {
  // The command may provide the certificates and passwords.
  const kafka = { ...KAFKA, environment, command: ['/etc/kafka/docker/run'] }
  const { report, warnings } = await projectWith({ kafka }).apply()
  expect(report.replaced[0]!.consoleUrl !== null).toBe(isPublished)
  expect(warnings.includes('needs a PLAINTEXT listener')).toBe(!isPublished)
})

test('the Docker guide starts the project with the printed command', async () => {
  const guide = readFileSync(new URL('../../../docs/guides/docker.md', import.meta.url), 'utf8')
  const { report } = await projectWith().apply()
  expect(/^docker compose up.*/m.exec(guide)?.[0]).toBe(report.commands.start.join(' '))
})

describe("the old broker's volume", () => {
  const withData = (type: string) => {
    const volumes = [{ type, source: 'data', target: '/bitnami/kafka' }]
    return projectWith({ kafka: { image: 'bitnami/kafka:3.7', volumes } })
  }

  test('is protected by naming the files in every command that has -p', async () => {
    const { commands } = (await withData('volume').apply('-p', 'shop')).report
    expect(Object.values(commands).map((words) => words.join(' '))).toEqual([
      'docker compose -p shop -f compose.yaml -f compose.override.yaml up -d',
      'docker compose -p shop -f compose.yaml -f compose.override.yaml logs kafka',
      'docker compose -p shop -f compose.yaml up -d',
    ])
  })

  test("gets a warning if it needs ZooKeeper's volume", async () => {
    const at = (source: string, target: string) => [{ type: 'volume', source, target }]
    const environment = { KAFKA_CFG_ZOOKEEPER_CONNECT: 'zk:2181/kafka' }
    const { warnings } = await projectWith({
      zk: { image: 'zookeeper', volumes: at('znodes', '/data') },
      kafka: { image: 'bitnami/kafka', environment, volumes: at('data', '/bitnami') },
    }).apply()
    expect(warnings).toContain("deletes ZooKeeper's data (znodes)")
  })

  test.each(['--json', '-p shop', '-f compose.yaml'])('gets a warning with %s', async (line) => {
    const words = line.split(' ')
    expect((await withData('volume').apply(...words)).warnings).toMatch(/down --volumes.*\(data\)/)
    expect((await withData('bind').apply(...words)).warnings).toBe('')
  })
})
