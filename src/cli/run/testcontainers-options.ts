// The options of `samsa run` for Testcontainers. The Docker API itself is loaded only on demand.
import { usageFailure } from '../../../base/start-failure.ts'

const DEFAULT_RELAY_IMAGE = 'node:26-alpine'

export const TESTCONTAINERS_OPTIONS = {
  testcontainers: {
    type: 'boolean',
    heading: 'Testcontainers',
    doc: 'Replace Kafka and Redpanda containers, without Docker',
  },
  'other-containers': {
    type: 'boolean',
    brief: 'Run all other containers on your Docker or Podman',
    doc: 'With --testcontainers, run all other containers on your Docker or Podman',
  },
  'docker-tcp': {
    type: 'boolean',
    brief:
      'Serve the Docker API on a loopback port. Every local user can then control the Kafka containers',
    doc:
      'With --testcontainers, serve the Docker API on a loopback port, for a sandbox that denies ' +
      'Unix sockets. Every local user can then control the Kafka containers',
  },
  'kafka-image': {
    type: 'string',
    multiple: true,
    value: 'NAME',
    brief: 'Also replace this image with a broker (repeatable)',
    doc: 'With --testcontainers, also replace this image with a broker (repeatable)',
  },
  'relay-image': {
    type: 'string',
    value: 'NAME',
    brief: `Relay to Kafka with this image (default: ${DEFAULT_RELAY_IMAGE})`,
    doc: `Connect other containers to Kafka through this Node.js image (default: ${DEFAULT_RELAY_IMAGE})`,
  },
} as const

export interface ContainerOptions {
  readonly forwards: boolean
  readonly usesTcp: boolean
  readonly kafkaImages: readonly string[]
  readonly relayImage: string
}

/** Returns undefined without --testcontainers. Throws StartFailure. */
export function containerOptions(options: {
  readonly testcontainers: boolean
  readonly 'other-containers': boolean
  readonly 'docker-tcp': boolean
  readonly 'kafka-image': readonly string[]
  readonly 'relay-image': string | undefined
}): ContainerOptions | undefined {
  for (const [name, needed] of [
    ['other-containers', 'testcontainers'],
    ['docker-tcp', 'testcontainers'],
    ['kafka-image', 'testcontainers'],
    ['relay-image', 'other-containers'],
  ] as const) {
    for (const value of [options[name] ?? []].flat()) {
      if (value === false) continue
      if (!options[needed]) throw usageFailure(`--${name} needs --${needed}. Add that option.`)
      if (value === true || /^\w+([.:@/-]-*\w+)*$/.test(value)) continue
      throw usageFailure(
        `Invalid value '${value}' for --${name}: expected an image name, as in team/image:1.0.`,
      )
    }
  }
  if (!options.testcontainers) return undefined
  if (options['docker-tcp'] && options['other-containers']) {
    throw usageFailure(
      '--docker-tcp and --other-containers cannot be used together, because every local user ' +
        'could then control your Docker or Podman. Remove one of them.',
    )
  }
  return {
    usesTcp: options['docker-tcp'],
    forwards: options['other-containers'],
    kafkaImages: options['kafka-image'],
    relayImage: options['relay-image'] ?? DEFAULT_RELAY_IMAGE,
  }
}
