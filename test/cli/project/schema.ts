// Generates config/samsa.schema.json, the JSON Schema of samsa.yaml, from the options of `samsa start`.
import { fileKeys, OPTION_KEYS } from '../../../src/project/file.ts'
import { brokerKey, brokerKeyNames } from '../../../src/config/keys/index.ts'

const SCALAR = { type: ['string', 'number', 'boolean'] }
const oneOrMany = (item) => ({ anyOf: [item, { type: 'array', items: item }] })

function formOf(name, option) {
  const { type, value, multiple } = option
  if (type === 'boolean') return { type }
  if (value === 'N') return { type: 'integer', minimum: 0, maximum: 65_535 }
  if (value === 'KEY=VALUE') return { $ref: '#/definitions/settings' }
  const choices = brokerKey(OPTION_KEYS[name] ?? '')?.oneOf
  if (choices !== undefined) return { enum: choices }
  // YAML reads a release such as 3.9 as a number.
  const item = { type: value === 'RELEASE' ? ['string', 'number'] : 'string' }
  return multiple ? oneOrMany(item) : item
}

export function projectSchema() {
  const options = Array.from(fileKeys(), ([name, option]) => [
    name,
    {
      description: option.doc.replaceAll(/repeatable, | \(repeatable\)/g, ''),
      ...formOf(name, option),
    },
  ])
  const keys = brokerKeyNames()
    .filter((name) => brokerKey(name).used)
    .map((name) => [name, { description: brokerKey(name).doc }])
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'samsa.yaml',
    description: "The options of 'samsa start' for one project.",
    type: ['object', 'null'],
    properties: Object.fromEntries(options),
    patternProperties: { '^x-': true },
    additionalProperties: false,
    definitions: {
      settings: {
        anyOf: [
          {
            type: ['object', 'null'],
            properties: Object.fromEntries(keys),
            additionalProperties: oneOrMany(SCALAR),
          },
          oneOrMany({ type: 'string', pattern: '^[^=]+=' }),
        ],
      },
    },
  }
}
