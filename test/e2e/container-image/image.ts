// Builds docker/Dockerfile with buildah. The base image is a cached substitute for the official
// Node image, made from Debian's packages and this machine's Node and npm.
import { createHash } from 'node:crypto'
import {
  existsSync,
  mkdtempSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { cacheDir } from '../apache-kafka/libs.ts'
import { runProgram } from '../../support/program.ts'

export interface Image {
  /** The root of the image's file system. All containers run in it, without a copy of their own. */
  readonly root: string
  readonly environment: readonly string[]
  readonly entrypoint: readonly string[]
  readonly command: readonly string[]
  /** Writes an archive for `podman load`. */
  save(file: string): void
  /** Empties the volumes and restores the files that containers edit. */
  reset(): void
  remove(): void
}

const MINUTES = 60_000
const BASE = `localhost/samsa-base:${process.version}`
export const IMAGE = 'localhost/samsa'
const ONLINE = ['--network', 'host', '--volume', '/etc/ssl/certs:/etc/ssl/certs:ro']
const EDITED = [
  '/etc/confluent/docker/configure',
  '/etc/confluent/docker/ensure',
  '/usr/local/lib/node_modules/samsa/config/producer.properties',
  '/usr/local/lib/node_modules/samsa/config/consumer.properties',
]

/** Builds the image. The base image stays in the cache between runs. */
export function buildImage(): Image {
  const scratch = prepareBase()
  step('docker/Dockerfile is built')
  const network = [...ONLINE, '--build-arg', `NODE_IMAGE=${BASE}`]
  const recipe = ['-f', 'docker/Dockerfile', '.']
  buildah('bud', '-q', '--format', 'docker', ...network, '-t', IMAGE, ...recipe)
  const container = buildah('from', IMAGE)
  const root = buildah('mount', container)
  const { config } = (JSON.parse(buildah('inspect', container)) as Inspected).Docker
  assertHealthcheck(config)
  const edited = EDITED.map((file) => path.join(root, file))
  const texts = edited.map((file) => readFileSync(file))
  return {
    root,
    environment: config.Env,
    entrypoint: config.Entrypoint,
    command: config.Cmd,
    save: (file) => void buildah('push', '-q', IMAGE, `docker-archive:${file}:${IMAGE}`),
    reset() {
      for (const [i, file] of edited.entries()) writeFileSync(file, texts[i]!)
      for (const volume of Object.keys(config.Volumes)) {
        rmSync(path.join(root, volume), { recursive: true, force: true })
        mkdirSync(path.join(root, volume))
        runProgram('chown', ['1000:1000', path.join(root, volume)])
      }
    },
    remove() {
      buildah('rm', container)
      buildah('rmi', '--force', IMAGE)
      rmSync(scratch, { recursive: true, force: true })
    },
  }
}

/**
 * Returns an archive for `docker import`: a base image on which an installed package builds without
 * a network. It has tini, and Samsa's dependencies in npm's cache.
 */
export function offlineBaseImage(): string {
  const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as Record<string, object>
  // npm skips the packages of other platforms only if they are optional.
  const { dependencies, optionalDependencies } = manifest
  const fetched = JSON.stringify({ dependencies, optionalDependencies })
  const script = [
    'apt-get update',
    'apt-get install --yes --no-install-recommends tini',
    `(mkdir /tmp/fetched && cd /tmp/fetched && echo '${fetched}' >package.json && npm install --no-audit)`,
    'npm config set --global offline=true',
    'rm -r /tmp/fetched /etc/apt/sources.list /var/lib/apt/lists/* /var/cache/apt/*',
  ].join(' && ')
  const digest = createHash('sha256').update(`${BASE} ${script}`).digest('hex').slice(0, 12)
  const archive = path.join(cacheDir(), `offline-base-${digest}`, 'base.tar')
  if (existsSync(archive)) return archive
  const scratch = prepareBase()
  const container = buildah('from', '--pull-never', BASE)
  try {
    buildah('run', ...ONLINE, container, 'sh', '-c', script)
    mkdirSync(path.dirname(archive), { recursive: true })
    runProgram('tar', ['-cf', `${archive}.${process.pid}`, '-C', buildah('mount', container), '.'])
    renameSync(`${archive}.${process.pid}`, archive)
    return archive
  } finally {
    buildah('rm', container)
    rmSync(scratch, { recursive: true, force: true })
  }
}

/** Points buildah to the cache, and creates the base image there. Returns a temporary folder. */
function prepareBase(): string {
  const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-container-'))
  const settings = path.join(scratch, 'storage.conf')
  const store = path.join(cacheDir(), 'containers')
  const folders = `runroot = "${scratch}/run"\ngraphroot = "${store}"\n`
  writeFileSync(settings, `[storage]\ndriver = "vfs"\n${folders}`)
  process.env['CONTAINERS_STORAGE_CONF'] = settings
  process.env['BUILDAH_ISOLATION'] = 'chroot'
  if (!buildah('images', '--format', '{{.Name}}:{{.Tag}}').includes(BASE)) {
    const recipe = path.join(scratch, 'Dockerfile')
    writeFileSync(recipe, 'FROM scratch\nCOPY . /\n')
    buildah('bud', '-q', '-t', BASE, '-f', recipe, debian())
  }
  return scratch
}

interface Inspected {
  readonly Docker: {
    readonly config: {
      readonly Env: string[]
      readonly Entrypoint: string[]
      readonly Cmd: string[]
      readonly User: string
      readonly Volumes: Record<string, unknown>
      readonly Healthcheck?: unknown
    }
  }
}

function assertHealthcheck({ User, Healthcheck }: Inspected['Docker']['config']): void {
  if (User === 'node' && Healthcheck !== undefined) return
  throw new Error(`the image runs as ${User}, with the health check ${JSON.stringify(Healthcheck)}`)
}

/** Returns a minimal Debian root file system with a `node` user, as in the official Node images. */
function debian(): string {
  const made = path.join(cacheDir(), `debian-node-${process.version}`)
  if (existsSync(made)) return made
  step('Debian is made from its packages, once; this takes minutes')
  const fresh = `${made}.${process.pid}`
  rmSync(fresh, { recursive: true, force: true })
  const contents = ['--variant=minbase', '--include=libatomic1']
  runProgram('debootstrap', [...contents, 'bookworm', fresh, mirror()], {
    timeoutMs: 20 * MINUTES,
  })
  const local = path.join(fresh, 'usr', 'local')
  const npm = path.dirname(path.dirname(runProgram('readlink', ['-f', which('npm')]).trim()))
  runProgram('cp', ['-L', process.execPath, path.join(local, 'bin', 'node')])
  runProgram('mkdir', ['-p', path.join(local, 'lib', 'node_modules'), path.join(local, 'etc')])
  runProgram('cp', ['-r', npm, path.join(local, 'lib', 'node_modules', 'npm')])
  for (const name of ['npm', 'npx']) {
    const target = `../lib/node_modules/npm/bin/${name}-cli.js`
    runProgram('ln', ['-s', target, path.join(local, 'bin', name)])
  }
  writeFileSync(path.join(local, 'etc', 'npmrc'), npmSettings())
  runProgram('chroot', [fresh, 'useradd', '-m', '-u', '1000', '-s', '/bin/bash', 'node'])
  renameSync(fresh, made)
  return made
}

/** Returns the npmrc lines that this machine's npm needs to reach its registry. */
function npmSettings(): string {
  const settings = JSON.parse(runProgram('npm', ['config', 'ls', '--json'])) as Record<
    string,
    unknown
  >
  return ['registry', 'cafile']
    .filter((name) => typeof settings[name] === 'string')
    .map((name) => `${name}=${String(settings[name])}\n`)
    .join('')
}

/** Returns the URL of this machine's Debian mirror. */
function mirror(): string {
  const found = /\bhttps?:\/\/\S+\/debian\b/.exec(runProgram('apt-get', ['indextargets']))
  if (found === null) throw new Error('apt-get knows no mirror of Debian: run apt-get update')
  return found[0]
}

function which(name: string): string {
  return runProgram('sh', ['-c', `command -v ${name}`]).trim()
}

function buildah(...words: readonly string[]): string {
  return runProgram('buildah', words, { timeoutMs: 10 * MINUTES }).trim()
}

function step(text: string): void {
  process.stderr.write(`${text}\n`)
}
