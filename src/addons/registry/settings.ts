// Applies config updates to a subject or context, and enforces the read-only modes.
import type { JsonObject } from '../../net/rest/exchange.ts'
import type { Catalog } from './catalog.ts'
import { type Config, readConfig } from './config.ts'
import { checkContractSize, checkRuleSet } from './contracts.ts'
import { restError } from './errors.ts'

/** Throws RestError if the scope is in a read-only mode. */
export function rejectIfReadOnly(catalog: Catalog, scope: string): void {
  const mode = catalog.mode(scope)
  if (mode !== 'READONLY' && mode !== 'READONLY_OVERRIDE') return
  const what = scope === '' ? 'The registry' : `The subject '${scope}'`
  throw restError('notPermitted', `${what} is in ${mode} mode and cannot be changed.`)
}

/**
 * Returns the updated config. Fields missing from the request are kept, and null removes a field.
 * Throws RestError.
 */
export function changedConfig(catalog: Catalog, scope: string, body: JsonObject): Config {
  const { compatibility, ...others } = body
  checkContractSize(body['defaultMetadata'], body['defaultRuleSet'])
  checkContractSize(body['overrideMetadata'], body['overrideRuleSet'])
  const level = compatibility === undefined ? {} : { compatibilityLevel: compatibility }
  const config = readConfig({ ...catalog.ownConfig(scope), ...others, ...level })
  checkRuleSet(config.defaultRuleSet)
  checkRuleSet(config.overrideRuleSet)
  rejectIfReadOnly(catalog, scope)
  return config
}
