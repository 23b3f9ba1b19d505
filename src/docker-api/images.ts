// The container images that Samsa stands in for, and the Apache Kafka release that a tag names.
import { createHash } from 'node:crypto'
import { ownValue } from '../../base/own-value.ts'
import { KAFKA_RELEASES } from '../config/kafka-releases.ts'
import { RestError } from '../net/rest/exchange.ts'

export interface Image {
  /** The name as the client wrote it. */
  readonly name: string
  readonly id: string
  readonly kind: 'kafka' | 'redpanda' | 'schema-registry' | 'reaper'
  /** The Apache Kafka release in the image, if the tag names one. */
  readonly release: Release | undefined
}

interface Release {
  readonly major: number
  readonly minor: number
}

type Repository = readonly [Image['kind'], releaseOf?: (tag: Release) => Release]

const APACHE: Repository = ['kafka', (tag) => tag]
const CONFLUENT: Repository = ['kafka', releaseInConfluentPlatform]
/** The tags of a company's own image can follow any scheme, so they select no release. */
const CUSTOM_REPOSITORY: Repository = ['kafka']
const REDPANDA: Repository = ['redpanda']

/** With a real engine, these images are replaced only if --kafka-image names them. */
export const REDPANDA_IMAGES = ['redpandadata/redpanda', 'vectorized/redpanda']

const REPOSITORIES: Readonly<Record<string, Repository>> = {
  'apache/kafka': APACHE,
  'apache/kafka-native': APACHE,
  'bitnami/kafka': APACHE,
  'bitnamilegacy/kafka': APACHE,
  'confluentinc/confluent-local': CONFLUENT,
  'confluentinc/cp-kafka': CONFLUENT,
  'confluentinc/cp-server': CONFLUENT,
  'confluentinc/cp-schema-registry': ['schema-registry', releaseInConfluentPlatform],
  'testcontainers/ryuk': ['reaper'],
}

/** Like `findImage`, but throws RestError for an image that Samsa does not serve. */
export function imageNamed(name: string, kafkaImages: readonly string[] = []): Image {
  const image = findImage(name, kafkaImages)
  if (image !== undefined) return image
  const served = Object.keys(REPOSITORIES).filter((key) => REPOSITORIES[key]![0] !== 'reaper')
  served.push(REDPANDA_IMAGES[0]!)
  const message =
    `Samsa cannot run the image ${name}: --testcontainers serves only ${served.join(', ')}. ` +
    `Add --other-containers to run it on your Docker or Podman. ${brokerImageHint(name)}`
  throw new RestError(400, message.trimEnd())
}

/** Returns advice for an image that Samsa does not serve but that may be a broker, or else ''. */
export function brokerImageHint(name: string): string {
  if (/\b(ogunalp\/kafka-native|strimzi-test-container)\b/.test(name)) {
    return (
      "If Quarkus Dev Services starts this broker, use Samsa instead with plain 'samsa run', or " +
      'add --env KAFKA_BOOTSTRAP_SERVERS.'
    )
  }
  const repository = name.replace(/(:[^/@]+)?(@.*)?$/, '')
  if (!/(kafka(-(native|broker|server|kraft))?|redpanda(-(nightly|unstable))?)$/.test(repository))
    return ''
  return `To replace it with a Samsa broker, add --kafka-image ${repository}.`
}

/** Ignores a registry or mirror prefix. `kafkaImages` has the values of --kafka-image. */
export function findImage(name: string, kafkaImages: readonly string[]): Image | undefined {
  const tagged = name.split('@')[0]!
  const [, untagged = '', tag = 'latest'] = /^(.*?)(?::([^/:]*))?$/s.exec(tagged)!
  const forms = [name, untagged, `${untagged}:${tag}`].map((form) => `/docker.io/${form}`)
  const isDeclared = kafkaImages.some((own) => forms.some((form) => form.endsWith(`/${own}`)))
  const repository = untagged.split('/').slice(-2).join('/')
  const declared = /redpanda[^/]*$/.test(untagged) ? REDPANDA : CUSTOM_REPOSITORY
  const known = ownValue(REPOSITORIES, repository) ?? (isDeclared ? declared : undefined)
  if (known === undefined) return undefined
  const [kind, releaseOf] = known
  const [, major, minor] = /^(\d+)\.(\d+)/.exec(tag) ?? []
  const version = major === undefined ? undefined : { major: Number(major), minor: Number(minor) }
  const id = `sha256:${createHash('sha256').update(name).digest('hex')}`
  return { name, id, kind, release: version && releaseOf?.(version) }
}

/**
 * Returns the value of samsa.like for an image: its own release, or the oldest supported one if
 * the image is older. An image without a version, or a newer one, has no limit.
 */
export function likeOf({ release }: Image): { like: string; isTooOld: boolean } | undefined {
  if (release === undefined) return undefined
  const name = `${release.major}.${release.minor}`
  if (Object.hasOwn(KAFKA_RELEASES, name)) return { like: name, isTooOld: false }
  const oldest = Object.keys(KAFKA_RELEASES)[0]!
  const [major = 0, minor = 0] = oldest.split('.').map(Number)
  const isTooOld = release.major < major || (release.major === major && release.minor < minor)
  return isTooOld ? { like: oldest, isTooOld } : undefined
}

/**
 * Confluent Platform 7.x contains Apache Kafka 3.x, and 8.x contains 4.x. The result is inexact
 * for earlier platforms, which are all older than samsa.like supports.
 */
function releaseInConfluentPlatform({ major, minor }: Release): Release {
  return { major: major - 4, minor }
}
