// The error codes of Confluent's registry, which its clients depend on, and the errors that several
// routes share.
import { isError } from '../../../base/built-in-types.ts'
import { RestError } from '../../net/rest/exchange.ts'

export const CODES = {
  forbidden: 40301,
  subjectNotFound: 40401,
  versionNotFound: 40402,
  schemaNotFound: 40403,
  subjectSoftDeleted: 40404,
  subjectNotSoftDeleted: 40405,
  versionSoftDeleted: 40406,
  versionNotSoftDeleted: 40407,
  noSubjectConfig: 40408,
  noSubjectMode: 40409,
  incompatibleSchema: 40901,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidCompatibility: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenceExists: 42206,
  invalidSubject: 42208,
  schemaTooLarge: 42209,
  invalidRuleSet: 42210,
  contextNotEmpty: 42211,
  storeFailed: 50001,
  timedOut: 50002,
  forwardingFailed: 50003,
  unknownLeader: 50004,
} as const

export function restError(code: keyof typeof CODES, message: string): RestError {
  return new RestError(CODES[code], message)
}

/** Clients match the text of this message and the next two, so do not reword them. */
export function noSubject(subject: string): RestError {
  return restError('subjectNotFound', `Subject '${subject}' not found.`)
}

export function noVersion(version: number): RestError {
  return restError('versionNotFound', `Version ${version} not found.`)
}

export function noSchema(id?: number | string): RestError {
  return restError('schemaNotFound', `Schema ${id === undefined ? '' : `${id} `}not found`)
}

export function messageOf(error: unknown): string {
  return isError(error) ? error.message : String(error)
}
