// Parses the topics that are declared with --topic or in KAFKA_CREATE_TOPICS.
// If a seed declares the same topic, the seed's declaration applies.
import type { SeedTopic } from './seed.ts'
import { invalidTopicName } from '../../broker/controller/topic-name.ts'
import type { Environment } from '../../config/environment.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { validateTopicConfig } from '../../config/topic.ts'

const VARIABLE = 'KAFKA_CREATE_TOPICS'

/** Parses NAME[:PARTITIONS]. Throws StartFailure. */
export function parseTopicOption(text: string): SeedTopic {
  const [, name, partitions = '1'] = /^([^:]+)(?::(\d{1,9}))?$/.exec(text) ?? []
  if (name === undefined || Number(partitions) === 0) {
    throw usageFailure(`Invalid value '${text}' for --topic: expected NAME or NAME:PARTITIONS.`)
  }
  checkName(name, '--topic')
  return { name, partitions: Number(partitions), config: new Map() }
}

/**
 * Parses KAFKA_CREATE_TOPICS in the format of the wurstmeister/kafka image:
 * NAME:PARTITIONS:REPLICAS:CLEANUP_POLICY. Throws StartFailure.
 */
export function topicsInEnvironment(environment: Environment): SeedTopic[] {
  // That image uses the separator as the shell's IFS, and its manual writes a line break as $'\n'.
  const separators = (environment[`${VARIABLE}_SEPARATOR`] || ',').replace(/^\$+'\\n'$/, '\n')
  const text = unquoted(environment[VARIABLE] ?? '')
  const entries = Array.from(separators).reduce(
    (parts, separator) => parts.flatMap((part) => part.split(separator)),
    text.split('\n'),
  )
  // With commas as separators, the policy "compact,delete" has been split in two.
  const joined = entries.map((entry) => entry.trim()).join('\n')
  return joined
    .replaceAll(/:(compact|delete)\n(compact|delete)$/gm, ':$1,$2')
    .split('\n')
    .filter((entry) => entry !== '')
    .map(parseEntry)
}

/** Removes surrounding quotes, which Docker Compose keeps in `- NAME="value"`. */
function unquoted(text: string): string {
  return /^(["'])(.*)\1$/s.exec(text.trim())?.[2] ?? text
}

function parseEntry(entry: string): SeedTopic {
  const form = /^([^:]+)(?::([1-9]\d{0,8})(?::([1-9]\d{0,3})(?::([^:]*))?)?)?$/
  const [, name, partitions = '1', replicas, policy = ''] = form.exec(entry) ?? []
  if (name === undefined || (policy && validateTopicConfig('cleanup.policy', policy))) {
    throw usageFailure(
      `Invalid entry '${entry}' in ${VARIABLE}: expected NAME:PARTITIONS:REPLICAS, optionally ` +
        'followed by :compact or :delete, such as orders:3:1:compact.',
    )
  }
  checkName(name, VARIABLE)
  return {
    name,
    partitions: Number(partitions),
    replicationFactor: replicas === undefined ? undefined : Number(replicas),
    config: new Map(policy === '' ? [] : [['cleanup.policy', policy]]),
  }
}

function checkName(name: string, source: string): void {
  const problem = invalidTopicName(name)
  if (problem !== undefined) throw usageFailure(`Invalid topic name in ${source}: ${problem}.`)
}
