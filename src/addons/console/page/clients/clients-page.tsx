// The Clients page. It shows findings and client errors first, because they are the usual reason to
// open it, and then the connected clients.
import { useEffect, useRef, useState } from 'preact/hooks'
import { Term } from '../../../ui/term.tsx'
import type { ApiUsage, ClientInfo, ClientsInfo, ClientErrorInfo } from '../../contract.ts'
import { pathTo, pathToGroup, withQuery } from '../routing.ts'
import { callApi } from '../api-client.ts'
import { Failure } from '../components/dialog.tsx'
import { FindingList } from '../components/finding-list.tsx'
import { age, count, fullTime, plural, rate, time } from '../format.ts'
import { usePolled } from '../hooks.ts'

const POLL_INTERVAL_MS = 2000

export function ClientsPage({ query }: { readonly query: URLSearchParams }) {
  const { response, error } = usePolled('clients', POLL_INTERVAL_MS, (signal) =>
    callApi('clients', {}, signal),
  )
  const rates = useRates(response)
  return (
    <section class="page">
      <header class="bar">
        <h1>Clients</h1>
        <span class="faint">{response?.clients ? count(response.clients.length) : ''}</span>
      </header>
      <Failure error={error} />
      <div class="scroll">
        {response === undefined ? null : response.clients === null ? (
          <ClientsUnavailable />
        ) : (
          <>
            <FindingList findings={response.findings} />
            <ClientErrors facts={response} withUsual={query.get('usual') === 'yes'} />
            <ClientTable clients={response.clients} rates={rates} opened={query.get('client')} />
          </>
        )}
      </div>
    </section>
  )
}

function ClientsUnavailable() {
  return (
    <div class="empty">
      <p>The Kafka protocol does not report connected clients or their errors.</p>
      <p>
        To see them, use the console of <code>samsa start</code>. Group members are listed on the{' '}
        <a href={pathTo('groups')}>Groups page</a>.
      </p>
    </div>
  )
}

interface ClientErrorsProps {
  readonly facts: ClientsInfo
  readonly withUsual: boolean
}

function ClientErrors({ facts: { refusals, since }, withUsual }: ClientErrorsProps) {
  const usual = refusals.filter(({ isUsual }) => isUsual).length
  const shown = withUsual ? refusals : refusals.filter(({ isUsual }) => !isUsual)
  return (
    <section class="refusals" aria-label="Client errors">
      <header>
        <h2>Client errors</h2>
        {usual === 0 ? null : (
          <a class="faint" href={withQuery({ usual: withUsual ? null : 'yes' })}>
            {withUsual ? 'Hide' : 'Show'} {plural(usual, 'routine or resolved error')}
          </a>
        )}
      </header>
      {shown.length === 0 ? (
        <p class="faint">
          {usual === 0 ? 'No errors' : 'Only routine or resolved errors'} since the broker started
          at {time(since)}.
        </p>
      ) : (
        <ul>
          {shown.map((rejection) => (
            <ClientErrorItem
              key={`${rejection.firstAt} ${rejection.error} ${rejection.client.id}`}
              of={rejection}
            />
          ))}
        </ul>
      )}
    </section>
  )
}

function ClientErrorItem({ of }: { readonly of: ClientErrorInfo }) {
  const { error, message, api, client, advice, lastAt, isWarning } = of
  return (
    <li class={isWarning ? '' : 'usual'}>
      <p class="refused-what">
        <strong class="mono">{error ?? 'Connection closed'}</strong>
        <ErrorSubject of={of} />
        <span class="grow" />
        {of.count > 1 ? <span class="badge">{count(of.count)} times</span> : null}
        <time class="faint" title={fullTime(lastAt)}>
          {age(Date.now() - lastAt)} ago
        </time>
      </p>
      <p>{advice}</p>
      <p class="faint">
        <bdi>{client.id ?? 'No client ID'}</bdi>
        {client.software === null ? '' : ` · ${client.software}`} · {client.host}
        {api === null ? '' : ` · ${api}`}
        {message === null ? null : (
          <>
            {' · '}
            <bdi>{message}</bdi>
          </>
        )}
      </p>
    </li>
  )
}

function ErrorSubject({ of: { subject } }: { readonly of: ClientErrorInfo }) {
  const { topic, partition, group, transactionalId, name } = subject
  return (
    <>
      {topic === undefined ? null : (
        <a href={pathTo('topics', topic)}>
          {topic}
          {partition === undefined ? '' : ` ${partition}`}
        </a>
      )}
      {group === undefined ? null : (
        <a href={pathToGroup(group)}>
          <bdi>{group}</bdi>
        </a>
      )}
      <bdi>
        {transactionalId ?? (topic === undefined && group === undefined ? name : undefined)}
      </bdi>
    </>
  )
}

type Rates = ReadonlyMap<string, number>

/** Returns requests per second for each client, and for each combination of client and API. */
function useRates(facts: ClientsInfo | undefined): Rates {
  const before = useRef<ClientsInfo | undefined>(undefined)
  const [rates, setRates] = useState<Rates>(new Map())
  useEffect(() => {
    const earlier = before.current
    before.current = facts
    if (!facts?.clients || !earlier?.clients || facts.at <= earlier.at) return
    const counted = countsOf(earlier.clients)
    const found = Array.from(countsOf(facts.clients), ([key, now]) => {
      const perSecond = (1000 * (now - (counted.get(key) ?? 0))) / (facts.at - earlier.at)
      return [key, Math.max(0, perSecond)] as const
    })
    setRates(new Map(found))
  }, [facts])
  return rates
}

function countsOf(clients: readonly ClientInfo[]): Map<string, number> {
  return new Map(
    clients.flatMap(({ key, asked }) => [
      [key, asked.reduce((sum, each) => sum + each.count, 0)] as const,
      ...asked.map((each) => [`${key} ${each.api}`, each.count] as const),
    ]),
  )
}

interface ClientTableProps {
  readonly clients: readonly ClientInfo[]
  readonly rates: Rates
  readonly opened: string | null
}

function ClientTable({ clients, rates, opened }: ClientTableProps) {
  if (clients.length === 0) return <p class="empty">No clients are connected.</p>
  return (
    <table class="clients">
      <thead>
        <tr>
          <th>Client ID</th>
          <th class="wide-only">Library</th>
          <th>Host</th>
          <th class="number">Requests</th>
          <th class="wide-only">Top request</th>
        </tr>
      </thead>
      <tbody>
        {clients.map((client) => (
          <Client key={client.key} client={client} rates={rates} isOpen={client.key === opened} />
        ))}
      </tbody>
    </table>
  )
}

interface ClientProps {
  readonly client: ClientInfo
  readonly rates: Rates
  readonly isOpen: boolean
}

function Client({ client, rates, isOpen }: ClientProps) {
  const { key, clientId, software, host, user, connections, asked } = client
  const rateOf = ({ api }: ApiUsage): number => rates.get(`${key} ${api}`) ?? 0
  const max = asked.toSorted((one, other) => {
    return rateOf(other) - rateOf(one) || other.count - one.count
  })[0]
  return (
    <>
      <tr class={isOpen ? 'opened' : 'openable'}>
        <td class="name">
          <a class="cover" href={withQuery({ client: isOpen ? null : key })} aria-expanded={isOpen}>
            <bdi>{clientId ?? '(no client ID)'}</bdi>
          </a>
        </td>
        <td class="wide-only">{software ?? <span class="faint">unknown</span>}</td>
        <td>
          {host}
          {user === null ? '' : ` as ${user}`}
          <span class="faint wide-only"> · {plural(connections, 'connection')}</span>
        </td>
        <td class="number">{rate(rates.get(key) ?? 0)}</td>
        <td class="faint wide-only">{max?.api ?? ''}</td>
      </tr>
      {isOpen ? (
        <tr class="details">
          <td colSpan={5}>
            <RequestTable client={client} rates={rates} />
            <Metrics client={client} />
          </td>
        </tr>
      ) : null}
    </>
  )
}

interface RequestTableProps {
  readonly client: ClientInfo
  readonly rates: Rates
}

function RequestTable({ client: { key, asked }, rates }: RequestTableProps) {
  return (
    <table>
      <thead>
        <tr>
          <th>Request type</th>
          <th class="number">Rate</th>
          <th class="number wide-only">Total</th>
          <th class="number">
            <Term name="response time">Latency</Term>
          </th>
          <th class="number">Errors</th>
        </tr>
      </thead>
      <tbody>
        {asked.map(({ api, count: all, ms, refused }) => (
          <tr key={api}>
            <td>{api}</td>
            <td class="number">{rate(rates.get(`${key} ${api}`) ?? 0)}</td>
            <td class="number wide-only">{count(all)}</td>
            <td class="number">
              {ms === null ? '–' : `${ms < 10 ? ms.toFixed(1) : count(Math.round(ms))} ms`}
            </td>
            <td class="number">{refused === 0 ? '–' : count(refused)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** The prefix of the metric names from Java clients and librdkafka. It is removed for display. */
const PREFIX = /^org\.apache\.kafka\./

function Metrics({ client: { metrics } }: { readonly client: ClientInfo }) {
  if (metrics.length === 0) {
    return (
      <p class="faint">
        This client has pushed no metrics. Java clients (3.7+) and librdkafka (2.5+) push them if a
        subscription exists when they connect:{' '}
        <code>
          kafka-client-metrics.sh --bootstrap-server HOST:PORT --alter --name all --metrics '*'
          --interval 10000
        </code>
      </p>
    )
  }
  return (
    <details>
      <summary>{plural(metrics.length, 'metric')} reported by the client</summary>
      <table>
        <tbody>
          {metrics.map(({ name, labels, value }, i) => (
            <tr key={`${i} ${name}`}>
              <td class="mono">{name.replace(PREFIX, '')}</td>
              <td class="faint">
                {Object.entries(labels)
                  .map(([label, text]) => `${label} ${text}`)
                  .join(', ')}
              </td>
              <td class="number">{numberFormat.format(value)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </details>
  )
}

const numberFormat = new Intl.NumberFormat('en', { maximumFractionDigits: 3 })
