// The actions of `samsa schemas` that read, configure and delete what a registry already has.
import { maxOf } from '../../../base/arrays.ts'
import { printable, printableLines } from '../../../base/printable.ts'
import { likelyTypo } from '../../../base/nearest.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { isSchemaError, SUBJECT_NOT_FOUND } from '../../addons/registry/serde/schema-errors.ts'
import type { SchemaError } from '../../addons/registry/serde/schema-errors.ts'
import type { StoredVersion } from '../../addons/registry/serde/registry-client.ts'
import { errorText } from '../shared/error-text.ts'
import { table } from '../shared/table.ts'
import { printUntrusted } from '../shared/untrusted-output.ts'
import { print, printMessage, type Run } from './request.ts'

/** The error codes for a subject and a version that are soft-deleted. */
const SOFT_DELETED = new Set<unknown>([40_404, 40_406])

export async function list(run: Run): Promise<number> {
  const subjects = await allSubjects(run)
  if (subjects.length === 0 && !run.options.json) run.context.error('No subjects.\n')
  print(
    run,
    subjects.map((subject) => ({ subject })),
    subjects,
  )
  return 0
}

async function allSubjects({ registry, options }: Run): Promise<string[]> {
  return (await registry.subjects({ withDeleted: options.deleted })).toSorted()
}

export async function versions(run: Run): Promise<number> {
  const { formats, registry } = run
  const reading = { withDeleted: run.options.deleted }
  const subjects = run.subjects.length > 0 ? run.subjects : await allSubjects(run)
  const names = await formats.inBatches(subjects, undefined, async (subject) => {
    const numbers = await registry.versions(subject, reading).catch(explainMissing(run, subject))
    return numbers.toSorted((a, b) => a - b).map((version) => ({ subject, version }))
  })
  const found = await formats.inBatches(names.flat(), undefined, async ({ subject, version }) =>
    summaryOf(subject, await registry.storedVersion(subject, version, reading)),
  )
  const rows = found.map((each) => Object.values(each).map(String))
  print(run, found, table([['SUBJECT', 'VERSION', 'ID', 'TYPE'], ...rows]))
  return 0
}

function summaryOf(subject: string, { version, id, type }: StoredVersion) {
  return { subject, version, id, schemaType: type }
}

/** Only the schema goes to standard output, so that it can be saved as a file. */
export async function show(run: Run): Promise<number> {
  const { context, formats, registry, options, version = 'latest' } = run
  const subject = run.subjects[0]!
  const found = await registry
    .storedVersion(subject, version, { withDeleted: options.deleted })
    .catch(explainMissing(run, subject))
  const { id, type, text, references } = found
  if (options.json) {
    print(run, [{ ...summaryOf(subject, found), references, schema: text }], [])
    return 0
  }
  const facts = [
    `${subject}, version ${found.version}, ID ${id}, ${type}`,
    ...references.map((each) => `Reference: ${each.name}=${each.subject}:${each.version}`),
  ]
  context.error(facts.map((line) => `${printable(line)}\n`).join(''))
  printUntrusted(context, Buffer.from(`${formats.readableSchema(text)}\n`))
  return 0
}

export function compatibility(run: Run): Promise<number> {
  const { registry, level: wanted } = run
  return forEachSubject(run, run.subjects.length > 0 ? run.subjects : [''], async (subject) => {
    if (wanted !== undefined) await registry.setCompatibility(subject, wanted)
    const { level, isInherited } =
      wanted === undefined
        ? await registry.effectiveCompatibility(subject)
        : { level: wanted, isInherited: false }
    const result = { subject: subject || null, level, isInherited }
    const owner = subject || "the registry's default"
    const message =
      wanted === undefined
        ? `${subject || 'Default'}: ${level}${isInherited ? ' (inherited)' : ''}`
        : `Set ${owner} to ${level}`
    printMessage(run, result, message)
  })
}

export function deleteSubjects(run: Run): Promise<number> {
  const { version, options } = run
  return forEachSubject(run, run.subjects, async (subject) => {
    const deleted = await (options.permanent ? deleteForGood : softDelete)(run, subject)
    const count = `${deleted.length} ${deleted.length === 1 ? 'version' : 'versions'}`
    const what =
      version === undefined ? `${subject} with ${count}` : `version ${deleted[0]} of ${subject}`
    const result = { subject, versions: deleted, isPermanent: options.permanent }
    printMessage(run, result, `${options.permanent ? 'Permanently deleted' : 'Deleted'} ${what}`)
  })
}

function softDelete(run: Run, subject: string): Promise<number[]> {
  const { formats, registry, version } = run
  return formats.deleteVersions(registry, subject, version, false).catch((error: SchemaError) => {
    if (!SOFT_DELETED.has(error.code)) return explainMissing(run, subject)(error)
    const what = version === undefined ? `Subject ${subject}` : `Version ${version} of ${subject}`
    throw new StartFailure(`${what} is already deleted. To remove it for good, add --permanent.`)
  })
}

async function deleteForGood(run: Run, subject: string): Promise<number[]> {
  const { formats, registry, version } = run
  const target = version === 'latest' ? await onlyLatest(run, subject) : version
  const hidden = await formats
    .deleteVersions(registry, subject, target, false)
    .catch((error: SchemaError) => {
      // Registries report what is already soft-deleted with different codes, all with status 404.
      if (error.status === 404) return []
      throw error
    })
  return formats.deleteVersions(registry, subject, target, true).catch((error: SchemaError) => {
    if (hidden.length === 0) return explainMissing(run, subject)(error)
    const extent = error.isOutcomeUnknown ? 'at least a soft delete' : 'only a soft delete so far'
    const state = `The delete in ${subject} is ${extent}.`
    throw new StartFailure(`${error.message} ${state}`, EXIT_FAILURE, error)
  })
}

/** After a soft delete of the latest version, `latest` can mean that version or the one before. */
async function onlyLatest(run: Run, subject: string): Promise<number> {
  const { registry } = run
  const all = await registry
    .versions(subject, { withDeleted: true })
    .catch(explainMissing(run, subject))
  const live = (await registry.versions(subject).catch(run.formats.nullIfRejected)) ?? []
  const latest = maxOf(all)
  if (live.length === 0 || live.includes(latest)) return latest
  throw new StartFailure(
    `Version ${latest} of ${subject} is soft-deleted, and version ${maxOf(live)} is in use. ` +
      'Name the version to delete permanently with --version N.',
  )
}

/** Continues with the next subject if the registry rejects a request. Returns the exit code. */
async function forEachSubject(
  { context }: Run,
  subjects: readonly string[],
  act: (subject: string) => Promise<void>,
): Promise<number> {
  let exitCode = 0
  for (const subject of new Set(subjects)) {
    try {
      await act(subject)
    } catch (error) {
      const isRejected = isSchemaError(error) && error.status !== 0
      if (!isRejected && !(error instanceof StartFailure)) throw error
      context.error(errorText(context, printableLines(error.message)))
      exitCode = EXIT_FAILURE
    }
  }
  return exitCode
}

/** Returns an error handler that suggests a similar subject for one that does not exist. */
export function explainMissing({ registry, options }: Run, subject: string) {
  return async (error: unknown): Promise<never> => {
    if (!isSchemaError(error) || error.code !== SUBJECT_NOT_FOUND) throw error
    const subjects = await registry.subjects()
    // The missing subject can also be that of a reference.
    if (subjects.includes(subject)) throw error
    const near =
      subjects.find((each) => each === `${subject}-value`) ?? likelyTypo(subject, subjects)
    // The URL is not repeated, because it may hold a password.
    const same = options['schema-registry'] === undefined ? '' : ' with the same --schema-registry'
    const hint =
      near === undefined ? `Run 'samsa schemas'${same} for a list.` : `Did you mean ${near}?`
    throw new StartFailure(`Subject ${subject} does not exist. ${hint}`, EXIT_FAILURE, error)
  }
}
