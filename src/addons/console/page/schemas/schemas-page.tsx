// The Schemas page, which lists the subjects of the schema registry. It loads the names first, then
// the latest version of the visible subjects.
import { useContext, useMemo, useState } from 'preact/hooks'
import type { SubjectSummary } from '../../contract.ts'
import { callApi } from '../api-client.ts'
import { ClusterContext } from '../cluster.ts'
import { Failure } from '../components/dialog.tsx'
import { FilterField } from '../components/filter-field.tsx'
import { count, schemaTypeName } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { CLUSTER, navigate, pathToSubject } from '../routing.ts'
import { Rows } from '../components/rows.tsx'
import { RegisterButton } from './register-dialog.tsx'

const POLL_INTERVAL_MS = 5000
/** Each summary costs a request to the registry, so they are refreshed less often than names. */
const SUMMARY_INTERVAL_MS = 30_000
const CHUNK_SIZE = 100

export function SchemasPage({ query }: { readonly query: URLSearchParams }) {
  const registry = useContext(ClusterContext)?.registry
  const { response, error, reload } = usePolled('subjects', POLL_INTERVAL_MS, (signal) =>
    callApi('subjects', {}, signal),
  )
  const [seen, setSeen] = useState<readonly [number, number]>([0, 40])
  const wanted = (query.get('q') ?? '').toLowerCase()
  const subjects = useMemo(
    () => (response ?? []).filter((subject) => subject.toLowerCase().includes(wanted)),
    [response, wanted],
  )
  const summaries = useSummaries(subjects.slice(...seen))
  if (registry === null) return <NoRegistry />
  const openFirst = (): void => {
    if (subjects[0] !== undefined) navigate(pathToSubject(subjects[0]))
  }
  return (
    <section class="page">
      <header class="bar">
        <h1>Schemas</h1>
        <span class="faint">{response === undefined ? '' : count(subjects.length)}</span>
        <FilterField query={query} by="subject" onEnter={openFirst} />
        <span class="faint mono wide-only" title="Schema registry">
          {registry}
        </span>
        <RegisterButton onDone={reload} />
      </header>
      <Failure error={error ?? summaries.error} />
      <Rows
        label="Subjects"
        kind="subjects"
        count={subjects.length}
        onSeen={(first, last) => setSeen([first, last])}
        head={<ColumnHeaders />}
        row={(index) => {
          const subject = subjects[index]!
          return <SubjectRow key={subject} subject={subject} latest={summaries.all.get(subject)} />
        }}
      >
        {response === undefined || registry === undefined || subjects.length > 0 ? null : (
          <p class="empty">
            {wanted === ''
              ? 'No subjects yet. A subject is created when a producer registers its first schema.'
              : 'No subjects match the filter.'}
          </p>
        )}
      </Rows>
    </section>
  )
}

function useSummaries(names: readonly string[]) {
  const [all, setAll] = useState<ReadonlyMap<string, SubjectSummary | null>>(new Map())
  const { error } = usePolled(names.join('\n'), SUMMARY_INTERVAL_MS, async (signal) => {
    for (let at = 0; at < names.length; at += CHUNK_SIZE) {
      const subjects = names.slice(at, at + CHUNK_SIZE)
      const found = await callApi('subjectSummaries', { subjects }, signal)
      const entries = subjects.map((subject, i) => [subject, found[i] ?? null] as const)
      setAll((before) => new Map([...before, ...entries]))
    }
  })
  return { all, error }
}

function ColumnHeaders() {
  return (
    <>
      <span role="columnheader">Subject</span>
      <span role="columnheader">Type</span>
      <span role="columnheader" class="number">
        Version
      </span>
      <span role="columnheader" class="number">
        Schema ID
      </span>
    </>
  )
}

interface SubjectRowProps {
  readonly subject: string
  /** Undefined while loading, and null if the registry did not return the latest version. */
  readonly latest: SubjectSummary | null | undefined
}

function SubjectRow({ subject, latest }: SubjectRowProps) {
  const missing = latest === null ? '–' : ''
  return (
    <div class="row" role="row">
      <span role="cell" class="name" title={subject}>
        <a class="cover" href={pathToSubject(subject)}>
          <bdi>{subject}</bdi>
        </a>
      </span>
      <span role="cell" class="faint">
        {latest ? schemaTypeName(latest.type) : missing}
      </span>
      <span role="cell" class="number">
        {latest?.version ?? missing}
      </span>
      <span role="cell" class="number">
        {latest?.id ?? missing}
      </span>
    </div>
  )
}

function NoRegistry() {
  const command = useContext(ClusterContext)?.consoleCommand
  return (
    <section class="page">
      <header class="bar">
        <h1>Schemas</h1>
      </header>
      <div class="scroll">
        <div class="empty">
          <h2>No schema registry is configured</h2>
          <p>A schema registry stores the Avro, Protobuf and JSON schemas of your records.</p>
          <p>To use Samsa’s built-in registry, start the broker with:</p>
          <pre>samsa start --schema-registry-port 8081</pre>
          <p>To use any other Confluent-compatible registry, pass its URL to the console:</p>
          <pre>
            {CLUSTER === undefined ? command : '…'}{' '}
            <span class="unbroken">
              --schema-registry {CLUSTER === undefined ? 'URL' : `${CLUSTER}=URL`}
            </span>
          </pre>
        </div>
      </div>
    </section>
  )
}
