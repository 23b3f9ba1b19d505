// The actions of `samsa schemas` that send a schema file to the registry.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { TERMINAL_COLUMNS, wrapText } from '../../../base/wrap.ts'
import type { SchemaToRegister } from '../../addons/registry/serde/index.ts'
import { isSchemaError } from '../../addons/registry/serde/schema-errors.ts'
import { referenceAdvice, withReferences } from '../shared/schema-files.ts'
import { print, printMessage, type Run } from './request.ts'
import { explainMissing } from './subjects.ts'

export async function register(run: Run): Promise<number> {
  const { formats, registry, options } = run
  const subject = run.subjects[0]!
  const added = await formats
    .addVersion(registry, subject, await resolvedSchema(run))
    .catch((error: unknown) => {
      if (!isSchemaError(error)) throw error
      const advice = referenceAdvice(error, '--reference', options['schema-registry'])
      throw new StartFailure(error.message + advice, EXIT_FAILURE, error)
    })
  const { id, version, isNew } = added
  const place = placeText(subject, version, id)
  const message = isNew
    ? `Registered ${options.schema} as ${place}`
    : `${options.schema} is ${isNew === false ? 'already ' : ''}${place}`
  printMessage(run, { subject, version, id, isNew }, message)
  const latest = isNew === false ? await registry.latestVersion(subject) : version
  if (latest !== version)
    run.context.error(`samsa: The latest version is still ${latest}, which producers may use.\n`)
  return 0
}

export async function check(run: Run): Promise<number> {
  const { formats, registry, options, version } = run
  const subject = run.subjects[0]!
  const schema = await resolvedSchema(run)
  const { level, isNewSubject, reasons, registeredId } = await formats
    .checkSchema(registry, subject, schema, version)
    .catch(explainMissing(run, subject))
  const isCompatible = reasons.length === 0
  const against = typeof version === 'number' ? `version ${version} of ${subject}` : subject
  const verdict = isNewSubject
    ? `${isCompatible ? 'valid' : 'not valid'}. The subject ${subject} has no versions yet`
    : `${isCompatible ? 'compatible' : 'not compatible'} with ${against} (${level})`
  const details = reasons.flatMap((reason) =>
    wrapText(reason, TERMINAL_COLUMNS - 2).map((line, i) => `${i === 0 ? '-' : ' '} ${line}`),
  )
  const isAgainstAll = isCompatible && !isNewSubject && typeof version !== 'number'
  const known = isAgainstAll && (await knownAs(run, schema, registeredId))
  const lines = [
    ...wrapText(`${options.schema} is ${known || verdict}${isCompatible ? '' : ':'}`),
    ...details,
    ...(isCompatible ? [] : await adviceFor(run, schema)),
  ]
  print(run, [{ subject, isCompatible, level, isNewSubject, reasons }], lines)
  return isCompatible ? 0 : EXIT_FAILURE
}

/** A registry's reasons are only text, so our own parser finds out if a reference is missing. */
function adviceFor(
  { registry, subjects, options }: Run,
  schema: SchemaToRegister,
): Promise<string[]> {
  return registry.validate(subjects[0]!, schema, true).then(
    () => [],
    (error: unknown) => {
      if (!isSchemaError(error)) throw error
      const advice = referenceAdvice(error, '--reference', options['schema-registry']).trim()
      return advice === '' ? [] : [advice]
    },
  )
}

/** A schema that the subject has would otherwise pass as a compatible change. */
async function knownAs(
  { formats, registry, subjects }: Run,
  schema: SchemaToRegister,
  registeredId: number | undefined,
): Promise<string | undefined> {
  const subject = subjects[0]!
  const lookUp = () =>
    registry.submit(subject, schema, { isLookUp: true }).catch(formats.nullIfRejected)
  const id = registeredId ?? (await lookUp())
  if (id === null) return undefined
  const version = (await registry.versionIn(subject, id).catch(formats.nullIfRejected)) ?? null
  return `already ${placeText(subject, version, id)}, so no change was checked`
}

function placeText(subject: string, version: number | null, id: number): string {
  return `${version === null ? 'a version' : `version ${version}`} of ${subject} (ID ${id})`
}

function resolvedSchema({ registry, subjects, schema, options }: Run): Promise<SchemaToRegister> {
  const references = options.reference.flatMap((list) => list.split(','))
  return withReferences(registry, subjects[0]!, schema!, references)
}
