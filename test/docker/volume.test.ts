// Tests which data directory docker/bin/samsa-volume selects, in a folder that stands in for the
// container's file system. The `container` stage runs such layouts in containers.
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeEach, describe, expect, test } from 'vitest'
import { sampledTest } from '../support/full-test.ts'
import { skipWithout } from '../support/platform.ts'

const script = path.resolve(import.meta.dirname, '../../docker/bin/samsa-volume')
const home = mkdtempSync(path.join(tmpdir(), 'samsa-volume-'))
// A stub for `samsa storage check` that rejects any directory containing a file named `rejected`.
const check = `! [ -e "$KAFKA_LOG_DIRS/rejected" ] || { echo 'samsa: its reason.' >&2; exit 1; }`
writeFileSync(path.join(home, 'samsa'), `#!/bin/sh\n${check}\n`, { mode: 0o755 })
afterAll(() => rmSync(home, { recursive: true }))
beforeEach((context) => skipWithout(context, 'container tools'))

interface Layout {
  /** Mount points besides / and /data. */
  readonly mounts: readonly string[]
  readonly mode?: 'rw' | 'ro'
  readonly files?: Readonly<Record<string, string>>
  readonly variables?: Readonly<Record<string, string>>
}

function select({ mounts, mode = 'rw', files = {}, variables }: Layout) {
  const root = mkdtempSync(path.join(home, 'root-'))
  const lines = ['/', '/data', ...mounts].map(
    (point) =>
      `36 35 98:0 / ${point} ${mounts.includes(point) ? mode : 'rw'},relatime - ext4 /dev/sda1 rw\n`,
  )
  for (const [file, text] of Object.entries({ ...files, '/proc/self/mountinfo': lines.join('') })) {
    mkdirSync(path.dirname(root + file), { recursive: true })
    writeFileSync(root + file, text)
  }
  const settings = Object.keys(files).filter((file) => file.endsWith('server.properties'))
  const command = ['sh', '-c', 'printf %s "${KAFKA_LOG_DIR-/data}"', 'sh']
  const { stdout, stderr, status } = spawnSync(
    script,
    [...command, ...settings.map((it) => root + it)],
    {
      env: { PATH: `${home}:${process.env['PATH']}`, TEST_IMAGE_ROOT: root, ...variables },
      encoding: 'utf8',
    },
  )
  return { directory: status === 0 ? stdout : `exit ${status}`, warning: stderr }
}

describe('the data directory of a container', () => {
  sampledTest(8).each([
    ['/bitnami', '/bitnami/kafka/data'],
    ['/bitnami/kafka', '/bitnami/kafka/data'],
    ['/bitnami/kafka/data', '/bitnami/kafka/data'],
    ['/var/lib/kafka', '/var/lib/kafka/data'],
    ['/var/lib/kafka/data', '/var/lib/kafka/data'],
    ['/tmp/kraft-combined-logs', '/tmp/kraft-combined-logs'],
    ['/tmp/kafka-logs', '/tmp/kafka-logs'],
    ['/kafka', '/kafka/data/1'],
    ['/kafka/data', '/kafka/data/1'],
    ['/kafka/kafka-logs-broker', '/kafka/kafka-logs-broker'],
    ['/kafka/logs', '/data'],
    ['/bitnami/kafka/config', '/data'],
    ['/tmp', '/data'],
  ])('with a new volume at %s is %s', (mount, directory) => {
    expect(select({ mounts: [mount] })).toEqual({ directory, warning: '' })
  })

  test.each(['NODE_ID', 'KAFKA_BROKER_ID'])('is named after %s on a volume at /kafka', (name) => {
    const selected = select({ mounts: ['/kafka'], variables: { [name]: '2' } })
    expect(selected.directory).toBe('/kafka/data/2')
  })

  test("is data/ on a volume that has Bitnami's data/ and config/", () => {
    const files = {
      '/bitnami/kafka/data/meta.properties': '',
      '/bitnami/kafka/config/server.properties': '',
    }
    expect(select({ mounts: ['/bitnami/kafka'], files }).directory).toBe('/bitnami/kafka/data')
  })

  sampledTest(3).each(['meta.properties', '__cluster_metadata-0/quorum-state', 'orders-0/0.log'])(
    'stays /bitnami/kafka if an earlier image left %s there',
    (name) => {
      const files = { [`/bitnami/kafka/${name}`]: '' }
      const selected = select({ mounts: ['/bitnami/kafka'], files })
      expect(selected).toEqual({ directory: '/bitnami/kafka', warning: '' })
    },
  )

  test('stays /data if an earlier image wrote there, with a warning that names the volume', () => {
    const files = { '/data/meta.properties': '' }
    const { directory, warning } = select({ mounts: ['/bitnami'], files })
    expect(directory).toBe('/data')
    expect(warning).toMatch(/WARN.* \/data.* \/bitnami\/kafka\/data.*To move it/s)
  })

  test('stays /data if a volume holds data too, and the warning advises emptying neither', () => {
    const files = { '/data/meta.properties': '', '/var/lib/kafka/data/meta.properties': '' }
    const { directory, warning } = select({ mounts: ['/bitnami', '/var/lib/kafka'], files })
    expect(directory).toBe('/data')
    expect(warning).toMatch(/^WARN Both .*KAFKA_LOG_DIRS=\/var\/lib\/kafka\/data/s)
    expect(warning).not.toMatch(/empty|move/)
  })

  test('is the volume that holds data if there are two volumes', () => {
    const mounts = ['/bitnami', '/var/lib/kafka/data']
    for (const directory of ['/bitnami/kafka/data', '/var/lib/kafka/data']) {
      const files = { [`${directory}/meta.properties`]: '' }
      expect(select({ mounts, files }).directory).toBe(directory)
    }
  })

  sampledTest(4).each([
    ['/bitnami', '/bitnami/kafka/data'],
    ['/bitnami/kafka/data', '/bitnami/kafka/data'],
    ['/var/lib/kafka', '/var/lib/kafka/data'],
    ['/tmp/kafka-logs', '/tmp/kafka-logs'],
  ])('is none if the broker would reject the volume at %s', (mount, data) => {
    for (const more of [{}, { [`${data}/meta.properties`]: '' }]) {
      const files = { [`${data}/rejected`]: '', ...more }
      const { directory, warning } = select({ mounts: [mount], files })
      expect(directory).toBe('exit 1')
      expect(warning).toMatch(new RegExp(`^ERROR.*${data}.*its reason.*lost`, 's'))
    }
  })

  test('is none if the directory cannot be created on the volume', () => {
    const { directory, warning } = select({ mounts: ['/bitnami'], files: { '/bitnami/kafka': '' } })
    expect(directory).toBe('exit 1')
    expect(warning).toMatch(/not writable.*KAFKA_LOG_DIRS=\/data/s)
  })

  test('stays /data if it holds data, although the volume is unusable', () => {
    const files = { '/bitnami/kafka': '', '/data/meta.properties': '' }
    expect(select({ mounts: ['/bitnami'], files }).directory).toBe('/data')
  })

  test('is /data if the only mount is read-only and holds no data', () => {
    const selected = select({ mounts: ['/kafka'], mode: 'ro', files: { '/kafka/run.sh': '' } })
    expect(selected).toEqual({ directory: '/data', warning: '' })
  })

  test('stays a volume that Samsa has written, even if the broker will reject it', () => {
    const names = ['meta.properties', '.samsa-reserve', 'rejected']
    const files = Object.fromEntries(names.map((name) => [`/bitnami/kafka/data/${name}`, '']))
    expect(select({ mounts: ['/bitnami'], files }).directory).toBe('/bitnami/kafka/data')
  })

  test('stays a volume that earlier images used, even if the broker will reject it', () => {
    const data = '/var/lib/kafka/data'
    const files = { [`${data}/meta.properties`]: '', [`${data}/rejected`]: '' }
    expect(select({ mounts: [data], files }).directory).toBe(data)
  })

  test('is the volume that earlier images used if a second one is empty too', () => {
    const mounts = ['/bitnami', '/var/lib/kafka/data']
    expect(select({ mounts }).directory).toBe('/var/lib/kafka/data')
  })

  test('is not changed if a variable or the properties file sets it', () => {
    const mounts = ['/bitnami']
    expect(select({ mounts, variables: { KAFKA_LOG_DIR: '/own' } }).directory).toBe('/own')
    const files = { '/bitnami/kafka/config/server.properties': 'log.dir = /own\n' }
    expect(select({ mounts, files }).directory).toBe('/data')
  })
})
