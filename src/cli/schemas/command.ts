// `samsa schemas` manages the subjects of the project's schema registry, or of any
// Confluent-compatible one.
import { ownValue } from '../../../base/own-value.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { checkActionOptions } from '../shared/action-options.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { defaultRegistryUrl } from '../shared/default-registry.ts'
import { asFailure, registryConnector } from '../shared/record-schemas.ts'
import { SCHEMAS_ALIASES } from './aliases.ts'
import { compatibility, deleteSubjects, list, show, versions } from './subjects.ts'
import { check, register } from './files.ts'
import { type Action, requestOf } from './request.ts'

const WITH_FILE = ['register', 'check']

export const schemasDeclaration = {
  name: 'schemas',
  summary: 'Manage the subjects and schemas of a schema registry',
  operands: ['[ACTION]', '[SUBJECT...]'],
  actions: {
    list: 'List the subjects (the default action)',
    'versions [SUBJECT...]': 'List the versions and their IDs (default: of all subjects)',
    'show SUBJECT': 'Print the schema of a version',
    'register SUBJECT': 'Add the file of --schema as a new version',
    'check SUBJECT':
      'Check the file of --schema without registering it. If it is invalid or incompatible, ' +
      'print each reason and exit with 1',
    'compatibility [SUBJECT...]':
      "Print the compatibility level, or set it with --level (default: the registry's own, which " +
      'subjects inherit)',
    'delete SUBJECT...': 'Delete subjects, or one version with --version',
  },
  options: {
    'schema-registry': {
      type: 'string',
      value: 'URL',
      brief: "Use this registry (default: the project's)",
      doc:
        'Use this registry, such as https://USER:PASSWORD@HOST:8081 (default: the registry of ' +
        "'samsa run' or of the project's broker)",
    },
    version: {
      type: 'string',
      value: 'N',
      actions: ['show', 'check', 'delete'],
      brief: 'Use version N, or latest (default: show the latest, delete all)',
      doc:
        'Use version N, or latest (default: show the latest, check against the versions that the ' +
        'compatibility level covers, delete all)',
    },
    level: {
      type: 'string',
      value: 'LEVEL',
      actions: ['compatibility'],
      doc: 'Set the level to BACKWARD, FORWARD, FULL, one of them with _TRANSITIVE, or NONE',
    },
    deleted: {
      type: 'boolean',
      actions: ['list', 'versions', 'show'],
      doc: 'Include soft-deleted subjects and versions',
    },
    permanent: {
      type: 'boolean',
      actions: ['delete'],
      doc: 'Remove the schemas for good. Records that use them can no longer be decoded',
    },
    json: { type: 'boolean', doc: 'Print one JSON object per line' },
    schema: {
      type: 'string',
      value: 'FILE',
      actions: WITH_FILE,
      brief: 'Read an .avsc, .proto, .json or .avro file',
      heading: 'Options of register and check',
      doc: 'Read the schema from this .avsc, .proto, .json or .avro file',
    },
    type: {
      type: 'string',
      value: 'avro|protobuf|json',
      actions: WITH_FILE,
      brief: 'Set the format (default: detected from the file)',
      doc: "Set the schema's format (default: detected from the file)",
    },
    reference: {
      type: 'string',
      multiple: true,
      value: 'NAME=SUBJECT',
      actions: WITH_FILE,
      brief: 'Resolve an imported NAME to SUBJECT (repeatable)',
      doc:
        'Resolve NAME (an Avro type, Protobuf import or $ref) to the latest schema of SUBJECT, ' +
        'or to SUBJECT:VERSION (repeatable, or separated by commas)',
    },
  },
  examples: [
    'samsa schemas register orders-value --schema order.avsc',
    'samsa schemas check orders-value --schema order.avsc',
    'samsa schemas compatibility orders-value --level FULL',
  ],
  aliases: SCHEMAS_ALIASES,
} as const satisfies CommandDeclaration

const ACTIONS: Readonly<Record<string, Action>> = {
  list: { run: list, subjects: 'none' },
  versions: { run: versions, subjects: 'any' },
  show: { run: show, subjects: 'one' },
  register: { run: register, subjects: 'one', needsFile: true },
  check: { run: check, subjects: 'one', needsFile: true },
  compatibility: { run: compatibility, subjects: 'any' },
  delete: { run: deleteSubjects, subjects: 'some' },
}

export async function schemas(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(schemasDeclaration, words)
  const [name = 'list', ...subjects] = operands
  const action = ownValue(ACTIONS, name)
  if (action === undefined) {
    throw usageFailure(
      `Unknown action '${name}' for samsa schemas. Expected one of ` +
        `${Object.keys(ACTIONS).join(', ')}.`,
    )
  }
  checkActionOptions(schemasDeclaration, name, options)
  const request = requestOf(context, { name, ...action }, subjects, options)
  const url =
    options['schema-registry'] ??
    (await defaultRegistryUrl(context, { deletes: name === 'delete' }))
  const formats = await import('../../addons/registry/bundled-formats.ts')
  const registry = (await registryConnector(context, formats, url))()
  return action.run({ ...request, context, formats, registry }).catch((error: unknown) => {
    throw asFailure(error)
  })
}
