// The Access page, which lists and edits ACLs and SCRAM users.
import { useState } from 'preact/hooks'
import type { Acl, UserInfo } from '../../contract.ts'
import { AclDialog } from './acl-dialog.tsx'
import { resourceText, wordOf } from './acl-form.ts'
import { pathTo, withQuery } from '../routing.ts'
import { userVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { Confirm, Failure } from '../components/dialog.tsx'
import { FilterField } from '../components/filter-field.tsx'
import { count } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { UserDialog } from './user-dialog.tsx'

const POLL_INTERVAL_MS = 2000
/** The row limit. With more rows, typing in the filter would be slow. */
const MAX_ROWS = 500

interface AccessProps {
  readonly tab: string | undefined
  readonly query: URLSearchParams
}

export function AccessPage({ tab, query }: AccessProps) {
  const isUsers = tab === 'users'
  return (
    <section class="page">
      <header class="bar">
        <h1>Access</h1>
      </header>
      <div class="tabs" role="navigation" aria-label="Access">
        <a href={pathTo('access')} aria-current={isUsers ? undefined : 'page'}>
          ACLs
        </a>
        <a href={pathTo('access', 'users')} aria-current={isUsers ? 'page' : undefined}>
          Users
        </a>
      </div>
      {isUsers ? <Users query={query} /> : <Acls query={query} />}
    </section>
  )
}

function Acls({ query }: { readonly query: URLSearchParams }) {
  const { response, error, reload } = usePolled('acls', POLL_INTERVAL_MS, (signal) =>
    callApi('acls', {}, signal),
  )
  const [dialog, setDialog] = useState<'add' | Acl>()
  const canChange = useCanChange()
  const done = (): void => {
    setDialog(undefined)
    reload()
  }
  if (response?.acls === null) {
    return (
      <div class="empty">
        <p>This cluster has no authorizer, so every client has full access.</p>
        <p>To enable ACLs, start the brokers with this setting:</p>
        <pre>authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer</pre>
      </div>
    )
  }
  const words = (query.get('q') ?? '').toLowerCase().split(/\s+/)
  const acls = (response?.acls ?? []).filter((acl) => {
    return words.every((word) => describeAcl(acl).toLowerCase().includes(word))
  })
  return (
    <>
      <div class="bar">
        <FilterField query={query} by="principal, operation or resource" />
        {canChange ? (
          <button class="button main" onClick={() => setDialog('add')}>
            Add ACLs
          </button>
        ) : null}
      </div>
      <Failure error={error} />
      <div class="scroll access">
        {acls.length > 0 ? (
          <AclTable acls={acls} remove={canChange ? setDialog : undefined} />
        ) : null}
        {response === undefined || acls.length > 0 ? null : (
          <p class="empty">{response.acls.length === 0 ? NO_ACLS : 'No ACLs match the filter.'}</p>
        )}
        <HiddenRowsNotice of={acls.length} />
      </div>
      {dialog === 'add' ? <AclDialog onClose={done} /> : null}
      {typeof dialog === 'object' ? (
        <Confirm
          title="Delete this ACL"
          text={`${describeAcl(dialog)}.`}
          action="Delete ACL"
          onClose={done}
          run={() => callApi('deleteAcl', dialog)}
        />
      ) : null}
    </>
  )
}

const NO_ACLS =
  'No ACLs yet. Only super.users have access, unless allow.everyone.if.no.acl.found is true.'

function describeAcl(acl: Acl): string {
  const { principal, permission, operation, host } = acl
  const from = host === '*' ? '' : ` from ${host}`
  return `${wordOf(permission)} ${principal}${from}: ${wordOf(operation)} on ${resourceText(acl)}`
}

function HiddenRowsNotice({ of }: { readonly of: number }) {
  if (of <= MAX_ROWS) return null
  return (
    <p class="empty">{count(of - MAX_ROWS)} more are not shown. Use the filter to find them.</p>
  )
}

interface AclTableProps {
  readonly acls: readonly Acl[]
  readonly remove: ((acl: Acl) => void) | undefined
}

function AclTable({ acls, remove }: AclTableProps) {
  return (
    <table>
      <thead>
        <tr>
          <th>Principal</th>
          <th>Operation</th>
          <th>Resource</th>
          {remove === undefined ? null : <td />}
        </tr>
      </thead>
      <tbody>
        {acls.slice(0, MAX_ROWS).map((acl) => (
          <tr key={JSON.stringify(acl)}>
            <td>
              <bdi>{acl.principal}</bdi>
              {acl.host === '*' ? null : <span class="faint"> from {acl.host}</span>}
            </td>
            <td>
              <span class={`badge ${acl.permission === 'DENY' ? 'bad' : 'good'}`}>
                {wordOf(acl.permission)}
              </span>{' '}
              {wordOf(acl.operation)}
            </td>
            <td>
              <bdi>{resourceText(acl)}</bdi>
            </td>
            {remove === undefined ? null : (
              <td class="row-actions">
                <button
                  class="button plain small"
                  aria-label={`Delete: ${describeAcl(acl)}`}
                  onClick={() => remove(acl)}
                >
                  Delete
                </button>
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

type OpenUserDialog =
  | { readonly what: 'add' }
  | { readonly what: 'password' | 'delete'; readonly user: UserInfo }

function Users({ query }: { readonly query: URLSearchParams }) {
  const { response, error, reload } = usePolled('users', POLL_INTERVAL_MS, (signal) =>
    callApi('users', {}, signal),
  )
  const [dialog, setDialog] = useState<OpenUserDialog>()
  const canChange = useCanChange()
  const done = (): void => {
    setDialog(undefined)
    reload()
  }
  const wanted = (query.get('q') ?? '').toLowerCase()
  const users = (response ?? []).filter(({ user }) => user.toLowerCase().includes(wanted))
  return (
    <>
      <div class="bar">
        <FilterField query={query} by="name" />
        {canChange ? (
          <button class="button main" onClick={() => setDialog({ what: 'add' })}>
            New user
          </button>
        ) : null}
      </div>
      <Failure error={error} />
      <div class="scroll access">
        {users.length > 0 ? (
          <UserTable users={users} act={canChange ? setDialog : undefined} />
        ) : null}
        <HiddenRowsNotice of={users.length} />
        <p class="empty">
          {response?.length === 0 ? 'No SCRAM users yet. ' : ''}
          Users who authenticate with PLAIN, OAuth or a certificate are not stored in the cluster
          and are not listed here.
        </p>
      </div>
      {dialog?.what === 'add' ? <UserDialog others={response ?? []} onClose={done} /> : null}
      {dialog?.what === 'password' ? <UserDialog of={dialog.user} onClose={done} /> : null}
      {dialog?.what === 'delete' ? (
        <Confirm
          title={`Delete ${dialog.user.user}`}
          text="This blocks new logins. The user’s open connections and ACLs are not affected."
          action="Delete user"
          onClose={done}
          version={userVersion(dialog.user.mechanisms)}
          run={(seen) => callApi('deleteUser', { user: dialog.user.user, seen })}
        />
      ) : null}
    </>
  )
}

interface UserTableProps {
  readonly users: readonly UserInfo[]
  readonly act: ((dialog: OpenUserDialog) => void) | undefined
}

function UserTable({ users, act }: UserTableProps) {
  const button = (title: string, what: 'password' | 'delete', user: UserInfo) => (
    <button
      class="button plain small"
      aria-label={`${title}: ${user.user}`}
      onClick={() => act?.({ what, user })}
    >
      {title}
    </button>
  )
  return (
    <table>
      <thead>
        <tr>
          <th>User</th>
          <th>Mechanisms</th>
          <td />
        </tr>
      </thead>
      <tbody>
        {users.slice(0, MAX_ROWS).map((user) => (
          <tr key={user.user}>
            <td>
              <bdi>{user.user}</bdi>
            </td>
            <td class="faint">{user.mechanisms.join(', ')}</td>
            <td class="row-actions">
              <a
                class="button plain small"
                href={withQuery({ q: `User:${user.user}` }, pathTo('access'))}
              >
                ACLs
              </a>
              {act === undefined ? null : button('Set password', 'password', user)}
              {act === undefined ? null : button('Delete', 'delete', user)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}
