// Describes the engine, its containers, images and networks in the JSON of Docker's API. Only the
// fields that the Testcontainers libraries and their Docker clients read are present.
import process from 'node:process'
import { VERSION } from '../../base/version.ts'
import type { Container } from './container.ts'
import type { DockerNetwork, Engine } from './engine.ts'
import type { Image } from './images.ts'

export const API_VERSION = '1.47'
/** The Docker release that introduced API_VERSION. Java rejects a server older than 1.6. */
const DOCKER_VERSION = '27.2.0'
const ARCHITECTURE = process.arch === 'arm64' ? 'arm64' : 'amd64'
const LOOPBACK = '127.0.0.1'
/** Docker's value for a time that has not come yet. */
const NEVER = '0001-01-01T00:00:00Z'

export function versionJson(): object {
  return {
    Platform: { Name: `Samsa ${VERSION}` },
    Version: DOCKER_VERSION,
    ApiVersion: API_VERSION,
    MinAPIVersion: '1.24',
    Os: 'linux',
    Arch: ARCHITECTURE,
  }
}

export function infoJson(): object {
  return {
    ID: 'samsa',
    Name: 'samsa',
    ServerVersion: DOCKER_VERSION,
    OperatingSystem: `Samsa ${VERSION} (not Docker)`,
    OSType: 'linux',
    Architecture: ARCHITECTURE,
    NCPU: 1,
    MemTotal: 0,
    Labels: [],
    Runtimes: {},
    IndexServerAddress: 'https://index.docker.io/v1/',
  }
}

export function imageJson({ id, name }: Image): object {
  return {
    Id: id,
    RepoTags: [name],
    Created: new Date(0).toISOString(),
    Os: 'linux',
    Architecture: ARCHITECTURE,
    Config: { ExposedPorts: {}, Labels: {} },
  }
}

export function networkJson({ id, name, labels }: DockerNetwork): object {
  const IPAM = { Driver: 'default', Config: [{ Subnet: `${LOOPBACK}/32`, Gateway: LOOPBACK }] }
  return { Id: id, Name: name, Labels: labels, Driver: 'bridge', Scope: 'local', IPAM }
}

/** Returns the response to an inspect request. */
export function containerJson(engine: Engine, container: Container): object {
  const { spec } = container
  const bindings = (ports: Iterable<readonly [number, number]>): object =>
    Object.fromEntries(
      Array.from(ports, ([port, hostPort]) => [
        `${port}/tcp`,
        [{ HostIp: LOOPBACK, HostPort: String(hostPort) }],
      ]),
    )
  return {
    Id: container.id,
    Name: `/${container.name}`,
    Created: timeOf(container.createdAt),
    Image: spec.image.id,
    State: stateJson(container),
    Mounts: [],
    Config: {
      Hostname: container.hostname,
      Image: spec.image.name,
      Env: Object.entries(spec.environment).map(([name, value = '']) => `${name}=${value}`),
      Labels: spec.labels,
      Tty: spec.hasTty,
      ExposedPorts: Object.fromEntries(Array.from(spec.ports, ([port]) => [`${port}/tcp`, {}])),
    },
    HostConfig: {
      NetworkMode: spec.network,
      AutoRemove: spec.removesOnExit,
      PortBindings: bindings(spec.ports),
    },
    NetworkSettings: {
      IPAddress: LOOPBACK,
      Gateway: LOOPBACK,
      Ports: bindings(container.network.hostPorts()),
      Networks: endpointsJson(engine, container),
    },
  }
}

/** Returns the container's entry in the list of containers. */
export function containerSummaryJson(engine: Engine, container: Container): object {
  const { spec, state } = container
  return {
    Id: container.id,
    Names: [`/${container.name}`],
    Created: Math.floor(container.createdAt / 1000),
    Image: spec.image.name,
    ImageID: spec.image.id,
    Labels: spec.labels,
    State: state.status,
    Status: state.status,
    Ports: container.network
      .hostPorts()
      .map(([PrivatePort, PublicPort]) => ({ IP: LOOPBACK, PrivatePort, PublicPort, Type: 'tcp' })),
    HostConfig: { NetworkMode: spec.network },
    NetworkSettings: { Networks: endpointsJson(engine, container) },
  }
}

function stateJson({ state, spec, health, isRunning }: Container): object {
  const Health = { Status: health, FailingStreak: 0, Log: [] }
  return {
    Status: state.status,
    Running: isRunning,
    Paused: state.status === 'paused',
    Restarting: false,
    OOMKilled: false,
    Dead: false,
    ExitCode: state.exitCode,
    Error: state.error,
    StartedAt: timeOf(state.startedAt),
    FinishedAt: timeOf(state.finishedAt),
    ...(spec.hasHealthCheck && { Health }),
  }
}

function endpointsJson({ networks }: Engine, { aliases, presence }: Container): object {
  return Object.fromEntries(
    networks
      .filter(({ name }) => aliases.has(name))
      .map(({ id, name }) => [
        name,
        {
          NetworkID: id,
          Aliases: aliases.get(name),
          IPAddress: presence?.addressIn(name) ?? LOOPBACK,
          Gateway: LOOPBACK,
        },
      ]),
  )
}

function timeOf(ms: number | undefined): string {
  return ms === undefined ? NEVER : new Date(ms).toISOString()
}
