// Reads a service from a Compose file, with the settings that a container engine starts it with.
import path from 'node:path'
import { runProgram } from '../../support/program.ts'

export interface Service {
  readonly environment: Readonly<Record<string, string>>
  readonly ports: readonly { readonly host: number; readonly container: number }[]
  readonly healthcheck: string | undefined
  /** Host files and folders that are copied into the container's file system. */
  readonly mounts?: readonly { readonly from: string; readonly to: string }[]
  /** Defaults to the image's command. */
  readonly command?: readonly string[]
  readonly entrypoint?: string
  /** Host folders that are bind-mounted, so their content outlives the container. */
  readonly binds?: readonly { readonly from: string; readonly to: string }[]
  /** Image folders that get an empty tmpfs, so that they are mount points like named volumes. */
  readonly volumes?: readonly string[]
}

interface Written {
  readonly environment?: Record<string, unknown> | string[]
  readonly ports?: string[]
  readonly volumes?: string[]
  readonly healthcheck?: { readonly test: string }
}

const TO_JSON = 'import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))'

export function readCompose(file: string, name: string): Service {
  const text = runProgram('/usr/bin/python3', ['-c', TO_JSON, file])
  const { services } = JSON.parse(text) as { services: Record<string, Written> }
  const { environment = {}, ports = [], volumes = [], healthcheck } = services[name]!
  const pairs = Array.isArray(environment)
    ? environment.map((pair) => [
        pair.slice(0, pair.indexOf('=')),
        pair.slice(pair.indexOf('=') + 1),
      ])
    : Object.entries(environment).map(([variable, value]) => [variable, String(value)])
  return {
    environment: Object.fromEntries(pairs) as Record<string, string>,
    ports: ports.map((port) => {
      const [host, container] = port.split(':').map(Number)
      return { host: host!, container: container! }
    }),
    healthcheck: healthcheck?.test,
    mounts: volumes.flatMap((volume) => {
      const [from, to] = volume.split(':')
      return from!.startsWith('.')
        ? [{ from: path.resolve(path.dirname(file), from!), to: to! }]
        : []
    }),
  }
}
