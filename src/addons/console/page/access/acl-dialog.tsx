// The dialog for adding ACLs: either the usual set for a producer or consumer, or a single custom
// ACL. It shows a preview first.
import { useState } from 'preact/hooks'
import { type AclForm, aclsOf, NEW_ACL, resourceText, wordOf } from './acl-form.ts'
import { OPERATIONS_ON, type ResourceType } from '../../../../../protocol/acls.ts'
import { callApi } from '../api-client.ts'
import { Dialog, Form, useAction } from '../components/dialog.tsx'
import { Choice, TextField } from '../components/fields.tsx'
import { plural } from '../format.ts'
import { usePolled } from '../hooks.ts'

const ROLES = [
  ['consumer', 'Consumer'],
  ['producer', 'Producer'],
  ['other', 'Custom'],
] as const
const NAMES = 'name, prefix* or *'

export function AclDialog({ onClose }: { readonly onClose: () => void }) {
  const [form, setForm] = useState(NEW_ACL)
  const set = (changes: Partial<AclForm>): void => setForm((before) => ({ ...before, ...changes }))
  const users = usePolled('users', 0, (signal) => callApi('users', {}, signal)).response
  const topics = usePolled('topics', 0, (signal) => callApi('topics', {}, signal)).response
  const acls = aclsOf(form)
  const action = useAction(async () => {
    await callApi('createAcls', { acls })
    onClose()
  })
  const title = acls.length === 0 ? 'Add' : `Add ${plural(acls.length, 'ACL')}`
  return (
    <Dialog title="Add ACLs" onClose={onClose}>
      <Form action={action} title={title} isReady={acls.length > 0} onClose={onClose}>
        <div class="beside">
          <TextField
            label="Principal"
            value={form.principal}
            placeholder="User:alice"
            offers={users?.map(({ user }) => `User:${user}`)}
            isFirst
            set={(principal) => set({ principal })}
          />
          <Choice
            label="Access type"
            value={form.role}
            choices={ROLES}
            set={(role) => set({ role })}
          />
        </div>
        {form.role === 'other' ? (
          <SingleAcl form={form} set={set} />
        ) : (
          <div class="beside">
            <TextField
              label="Topic"
              value={form.name}
              placeholder={NAMES}
              offers={topics?.map(({ name }) => name)}
              set={(name) => set({ name })}
            />
            <TextField
              label={form.role === 'consumer' ? 'Group' : 'Transactional ID'}
              value={form.second}
              placeholder={form.role === 'consumer' ? NAMES : 'none'}
              set={(second) => set({ second })}
            />
          </div>
        )}
        <TextField label="Host" value={form.host} placeholder="any" set={(host) => set({ host })} />
        <ul class="planned" aria-label="ACLs to be added">
          {acls.map((acl) => (
            <li key={`${acl.resourceType} ${acl.operation}`}>
              {wordOf(acl.permission)} {acl.principal}: {wordOf(acl.operation)} on{' '}
              {resourceText(acl)}
            </li>
          ))}
        </ul>
      </Form>
    </Dialog>
  )
}

interface SingleProps {
  readonly form: AclForm
  readonly set: (changes: Partial<AclForm>) => void
}

function SingleAcl({ form, set }: SingleProps) {
  const types = Object.keys(OPERATIONS_ON) as ResourceType[]
  return (
    <>
      <div class="beside">
        <Choice
          label="Resource type"
          value={form.resourceType}
          choices={types.map((type) => [type, wordOf(type)] as const)}
          set={(resourceType) => set({ resourceType, operation: 'ALL' })}
        />
        {form.resourceType === 'CLUSTER' ? null : (
          <TextField
            label="Name"
            value={form.name}
            placeholder={NAMES}
            set={(name) => set({ name })}
          />
        )}
      </div>
      <div class="beside">
        <Choice
          label="Permission"
          value={form.isDenied ? 'DENY' : 'ALLOW'}
          choices={['ALLOW', 'DENY'].map((each) => [each, wordOf(each)] as const)}
          set={(permission) => set({ isDenied: permission === 'DENY' })}
        />
        <Choice
          label="Operation"
          value={form.operation}
          choices={['ALL', ...OPERATIONS_ON[form.resourceType]].map((each) => [each, wordOf(each)])}
          set={(operation) => set({ operation })}
        />
      </div>
    </>
  )
}
