// The page of one subject: a version's schema or its difference from another version, the
// compatibility level, and the references in both directions.
import type { SubjectInfo, VersionInfo, VersionName } from '../../contract.ts'
import { callApi } from '../api-client.ts'
import { CopyButton } from '../components/content.tsx'
import { Failure } from '../components/dialog.tsx'
import { plural, schemaTypeName } from '../format.ts'
import { type Polled, usePolled } from '../hooks.ts'
import { pathTo, pathToSubject, updateQuery, withQuery } from '../routing.ts'
import { RegisterButton } from './register-dialog.tsx'
import { SchemaDiff } from './schema-diff.tsx'

const POLL_INTERVAL_MS = 5000

const LEVELS: ReadonlyMap<string, string> = new Map([
  ['NONE', 'New versions are not checked.'],
  ['BACKWARD', 'A new version must be able to read data written with the latest version.'],
  [
    'BACKWARD_TRANSITIVE',
    'A new version must be able to read data written with every earlier version.',
  ],
  ['FORWARD', 'The latest version must be able to read data written with a new version.'],
  [
    'FORWARD_TRANSITIVE',
    'Every earlier version must be able to read data written with a new version.',
  ],
  ['FULL', 'A new version and the latest version must be able to read each other’s data.'],
  [
    'FULL_TRANSITIVE',
    'A new version and every earlier version must be able to read each other’s data.',
  ],
])

interface SubjectPageProps {
  readonly subject: string
  readonly query: URLSearchParams
}

export function SubjectPage({ subject, query }: SubjectPageProps) {
  const {
    response: info,
    last,
    error,
    reload,
  } = usePolled('subject', POLL_INTERVAL_MS, (signal) => callApi('subject', { subject }, signal))
  const version = versionIn(query, 'version') ?? info?.versions.at(-1)
  const wanted = versionIn(query, 'compare')
  const compared = wanted === version ? undefined : wanted
  const shown = useVersion(subject, version)
  const other = useVersion(subject, compared)
  return (
    <section class="page">
      <header class="bar">
        <h1 class="topic-name" title={subject}>
          <a href={pathTo('schemas')}>Schemas</a> <span class="faint">/</span> <bdi>{subject}</bdi>
        </h1>
        {shown.response ? <span class="badge">{schemaTypeName(shown.response.type)}</span> : null}
        <span class="grow" />
        {last ? (
          <RegisterButton of={{ subject, latest: last.versions.at(-1) }} onDone={reload} />
        ) : null}
      </header>
      <Failure error={error ?? shown.error ?? other.error} />
      {info === undefined ? null : version === undefined ? (
        <p class="empty">All versions of this subject have been deleted.</p>
      ) : (
        <div class="scroll subject" tabIndex={0}>
          <div class="subject-schema">
            <VersionChoice versions={info.versions} version={version} compared={compared} />
            {!shown.response ? null : other.response ? (
              <SchemaDiff one={shown.response} other={other.response} />
            ) : (
              <Schema of={shown.response} />
            )}
          </div>
          <div class="subject-facts">
            <Compatibility of={info.compatibility} />
            {shown.response ? <References of={shown.response} /> : null}
            {shown.response ? <ReferencedBy subject={subject} version={version} /> : null}
          </div>
        </div>
      )}
    </section>
  )
}

function versionIn(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name) ?? ''
  return /^\d+$/.test(text) ? Number(text) : undefined
}

/** Polls a version, because a reset of the registry reuses version numbers. */
function useVersion(subject: string, version: number | undefined): Polled<VersionInfo | undefined> {
  return usePolled(`${version}`, POLL_INTERVAL_MS, async (signal) =>
    version === undefined ? undefined : callApi('subjectVersion', { subject, version }, signal),
  )
}

interface VersionChoiceProps {
  readonly versions: readonly number[]
  readonly version: number
  readonly compared: number | undefined
}

function VersionChoice({ versions, version, compared }: VersionChoiceProps) {
  const all = [...new Set([...versions, version, compared ?? version])].toSorted((a, b) => b - a)
  const previous = all.find((each) => each < version)
  const optionOf = (label: string) => (each: number) => (
    <option key={each} value={each}>
      {label} {each}
      {each === versions.at(-1) ? ' (latest)' : versions.includes(each) ? '' : ' (not active)'}
    </option>
  )
  return (
    <div class="version-choice">
      <select
        class="field"
        aria-label="Version"
        value={version}
        onChange={({ currentTarget }) => updateQuery({ version: currentTarget.value })}
      >
        {all.map(optionOf('Version'))}
      </select>
      {all.length === 1 ? null : (
        <select
          class="field"
          aria-label="Compare with"
          value={compared ?? ''}
          onChange={({ currentTarget: { value } }) => {
            updateQuery({ version: `${version}`, compare: value })
          }}
        >
          <option value="">{compared === undefined ? 'Compare with…' : 'No comparison'}</option>
          {all.filter((each) => each !== version).map(optionOf('Compare with version'))}
        </select>
      )}
      {previous === undefined || compared !== undefined ? null : (
        <a href={withQuery({ version: `${version}`, compare: `${previous}` })}>
          Show changes from version {previous}
        </a>
      )}
    </div>
  )
}

function Schema({ of: { id, text } }: { readonly of: VersionInfo }) {
  return (
    <>
      <header>
        <h2>Schema ID {id}</h2>
        <CopyButton text={() => text} />
      </header>
      <pre class="schema-text">{text}</pre>
    </>
  )
}

function Compatibility({ of }: { readonly of: SubjectInfo['compatibility'] }) {
  return (
    <section aria-label="Compatibility">
      <h2>Compatibility</h2>
      {of === null ? (
        <p class="faint">The registry did not report the level, or this user may not read it.</p>
      ) : (
        <>
          <p>
            <span class="badge">{of.level}</span>{' '}
            <span class="faint">
              {of.isInherited ? 'registry default' : 'set for this subject'}
            </span>
          </p>
          <p class="faint">{LEVELS.get(of.level)}</p>
        </>
      )}
    </section>
  )
}

function References({ of: { references } }: { readonly of: VersionInfo }) {
  return (
    <section aria-label="References">
      <h2>References</h2>
      {references.length === 0 ? <p class="faint">None</p> : null}
      {references.map(({ name, subject, version }) => (
        <div key={name}>
          <bdi class="mono">{name}</bdi>
          <VersionLink subject={subject} version={version} />
        </div>
      ))}
    </section>
  )
}

function ReferencedBy({ subject, version }: VersionName) {
  const { response, error } = usePolled(`${version}`, POLL_INTERVAL_MS, (signal) =>
    callApi('referrers', { subject, version }, signal),
  )
  const { versions, omitted = 0 } = response ?? {}
  return (
    <section aria-label="Referenced by">
      <h2>Referenced by</h2>
      <Failure error={error} />
      {versions === null ? <p class="faint">The registry did not report this.</p> : null}
      {versions?.length === 0 && omitted === 0 ? <p class="faint">None</p> : null}
      {versions?.map((each) => (
        <VersionLink key={`${each.version} ${each.subject}`} {...each} />
      ))}
      {omitted === 0 ? null : <p class="faint">{plural(omitted, 'schema')} not listed</p>}
    </section>
  )
}

function VersionLink({ subject, version }: VersionName) {
  // A reference with version -1 refers to the latest version.
  const isLatest = version < 1
  return (
    <p>
      <a href={pathToSubject(subject, isLatest ? undefined : version)}>
        <bdi>{subject}</bdi>, {isLatest ? 'latest version' : `version ${version}`}
      </a>
    </p>
  )
}
