// The config fields, compatibility levels and modes of a subject or context.
import type { JsonObject } from '../../net/rest/exchange.ts'
import { readMetadata, readRuleSet } from './contracts.ts'
import { optional, text, bool } from './fields.ts'
import { restError } from './errors.ts'

export const LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const
export type Level = (typeof LEVELS)[number]

const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'] as const
export type Mode = (typeof MODES)[number]

const FIELDS = {
  alias: text,
  aliasForDeks: text,
  normalize: bool,
  validateFields: bool,
  validateNewSchemas: bool,
  validateRules: bool,
  compatibilityLevel: readLevel,
  compatibilityPolicy: text,
  compatibilityGroup: text,
  defaultMetadata: readMetadata,
  overrideMetadata: readMetadata,
  defaultRuleSet: readRuleSet,
  overrideRuleSet: readRuleSet,
}

/** A config object, which contains only the fields that are set. */
export type Config = { readonly [Name in keyof typeof FIELDS]?: ReturnType<(typeof FIELDS)[Name]> }

/** Reads a config from JSON. Throws RestError if a field is invalid. */
export function readConfig(from: JsonObject): Config {
  const fields = Object.entries(FIELDS).map(([name, read]) => {
    return [name, optional<unknown>(from, name, read)] as const
  })
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined && value !== ''))
}

/** Reads a compatibility level, ignoring case. Throws RestError if it is invalid. */
function readLevel(value: unknown, name: string): Level {
  const word = text(value, name).toUpperCase()
  const found = LEVELS.find((level) => level === word)
  if (found !== undefined) return found
  throw restError(
    'invalidCompatibility',
    `Invalid compatibility level: expected one of ${LEVELS.join(', ')}.`,
  )
}

/** Reads a mode, ignoring case. Throws RestError if it is invalid. */
export function readMode(value: unknown, name: string): Mode {
  const word = text(value, name).toUpperCase()
  const found = MODES.find((mode) => mode === word)
  if (found !== undefined) return found
  throw restError('invalidMode', `Invalid mode: expected one of ${MODES.join(', ')}.`)
}
