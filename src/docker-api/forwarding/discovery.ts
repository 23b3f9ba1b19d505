// Finds the user's Docker or Podman in the places where the Testcontainers libraries look for it.
//
// The order is DOCKER_HOST, docker.host in ~/.testcontainers.properties, the Docker context, and
// the usual socket paths.
import { createHash } from 'node:crypto'
import path from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { Environment } from '../../config/environment.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { RestError } from '../../net/rest/exchange.ts'
import { homeOf, userProperty, type UserSettings } from '../docker-host.ts'
import { type Fields, objectIn, parseFields, textIn } from '../json-fields.ts'
import { RealEngine } from './real-engine.ts'
import { sandboxAdvice } from '../../net/denied-sockets.ts'

export interface Host extends UserSettings {
  readonly platform: NodeJS.Platform
  readonly uid: number | undefined
}

/** An engine may accept the connection first, and only then start or wake its virtual machine. */
const WAKE_TIMEOUT_MS = 30_000
const NOTICE_DELAY_MS = 1000
const DEFAULT_SOCKET = '/var/run/docker.sock'

/**
 * Returns the sockets to try, in order. An engine that the user has selected is the only candidate.
 * Throws StartFailure if that engine is not local.
 */
export function engineCandidates(host: Host): string[] {
  const { DOCKER_HOST, XDG_RUNTIME_DIR, TMPDIR } = host.environment
  if (DOCKER_HOST) return [localSocketIn(DOCKER_HOST, 'DOCKER_HOST')]
  const property = userProperty(host, 'docker.host')
  if (property) return [localSocketIn(property.value, `docker.host in ${property.file}`)]
  const ofContext = contextSocket(host)
  if (ofContext !== undefined) return [ofContext]
  if (host.platform === 'win32') {
    return ['docker_engine', 'podman-machine-default'].map((name) => `\\\\.\\pipe\\${name}`)
  }
  const runtime = XDG_RUNTIME_DIR || `/run/user/${host.uid}`
  const home = homeOf(host.environment)
  return [
    DEFAULT_SOCKET,
    `${runtime}/docker.sock`,
    ...(home ? [`${home}/.docker/run/docker.sock`, `${home}/.docker/desktop/docker.sock`] : []),
    ...(host.platform === 'darwin' && TMPDIR
      ? [path.posix.join(TMPDIR, 'podman/podman-machine-default-api.sock')]
      : [`${runtime}/podman/podman.sock`, '/run/podman/podman.sock']),
  ]
}

/**
 * Resolves with the first candidate that responds, and calls `notify` if one is slow. Rejects with
 * StartFailure.
 */
export async function findEngine(
  candidates: readonly string[],
  clock: Clock,
  notify: (message: string) => void,
): Promise<RealEngine> {
  const limit = `${WAKE_TIMEOUT_MS / 1000} s`
  const tried: string[] = []
  for (const candidate of candidates) {
    const engine = new RealEngine(candidate, clock)
    const notice = clock.at(clock.monotonic() + NOTICE_DELAY_MS, () =>
      notify(`Waiting up to ${limit} for the container engine at ${candidate} to respond.`),
    )
    try {
      const ping = { method: 'GET', url: '/_ping' }
      const { status } = await engine.send(ping, { timeoutMs: WAKE_TIMEOUT_MS })
      if (status === 200) return engine
      tried.push(`${candidate} (HTTP status ${status})`)
    } catch (error) {
      const reason = codeOf((error as Error).cause) || `no response within ${limit}`
      tried.push(`${candidate} (${reason})`)
    } finally {
      notice.cancel()
    }
  }
  const isDenied = tried.some((line) => /^\/[^/].*\(EPERM\)$/.test(line))
  throw new StartFailure(
    '--other-containers needs Docker or Podman, but none responded at:\n' +
      tried.map((line) => `  ${line}\n`).join('') +
      (isDenied
        ? sandboxAdvice('Unix sockets')
        : 'Start or restart the engine, or set DOCKER_HOST to a socket that you may use.'),
  )
}

/**
 * Names the socket that containers such as LocalStack mount. The libraries would derive it from
 * DOCKER_HOST, but an engine in a virtual machine cannot mount Samsa's socket.
 */
export function mountVariables({ socketPath }: RealEngine, host: Host): Environment {
  const name = 'TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE'
  const isNative = host.platform === 'linux' && !socketPath.includes('/.docker/desktop/')
  return { [name]: host.environment[name] || (isNative ? socketPath : DEFAULT_SOCKET) }
}

function contextSocket({ environment, fs }: Host): string | undefined {
  const home = homeOf(environment)
  const directory = environment['DOCKER_CONFIG'] || (home && path.join(home, '.docker'))
  if (!directory) return undefined
  const read = (file: string, select: (fields: Fields) => string): string => {
    try {
      return select(parseFields(readFile(fs, path.join(directory, file))?.toString() ?? '', file))
    } catch (error) {
      if (codeOf(error) === '' && !(error instanceof RestError)) throw error
      return ''
    }
  }
  const name =
    environment['DOCKER_CONTEXT'] || read('config.json', (all) => textIn(all, 'currentContext'))
  if (name === '' || name === 'default') return undefined
  const digest = createHash('sha256').update(name).digest('hex')
  const url = read(`contexts/meta/${digest}/meta.json`, (meta) =>
    textIn(objectIn(objectIn(meta, 'Endpoints'), 'docker'), 'Host'),
  )
  if (url !== '') return localSocketIn(url, `the Docker context '${name}'`)
  throw new StartFailure(
    `Cannot read the Docker context '${name}' in ${directory}. Set DOCKER_HOST to your engine.`,
  )
}

function localSocketIn(url: string, origin: string): string {
  const file = /^unix:\/\/(\/[^/\\].*)$/.exec(url)?.[1]
  if (file !== undefined) return file
  const pipe = /^npipe:\/{2,4}\.\/pipe\/(\w[\w.-]*)$/.exec(url)?.[1]
  if (pipe !== undefined) return `\\\\.\\pipe\\${pipe}`
  throw new StartFailure(
    `Cannot use ${url.replace(/\/\/.*@/, '//')} (from ${origin}) for --other-containers: ` +
      'expected a local socket. Set DOCKER_HOST to unix:///PATH or npipe:////./pipe/NAME.',
  )
}
