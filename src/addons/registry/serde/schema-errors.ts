// Recognizes the errors of the formats and of the registry client by name, because each bundle has
// its own copy of their classes.

export const SUBJECT_NOT_FOUND = 40_401
export const INVALID_SCHEMA = 42_201

/** InvalidRecord, InvalidSchema or RegistryError. Only the last has a status and a code. */
export type SchemaError = Error & {
  readonly status?: number
  readonly code?: number
  readonly isTemporary?: boolean
  readonly isOutcomeUnknown?: boolean
}

export function isSchemaError(error: unknown): error is SchemaError {
  const name = (error as Partial<Error> | null)?.name ?? ''
  return ['InvalidRecord', 'InvalidSchema', 'RegistryError'].includes(name)
}
