// The dialog for creating a SCRAM user or changing a user's password.
import { useState } from 'preact/hooks'
import type { Mechanism, UserInfo } from '../../contract.ts'
import { userVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { Dialog, Form, useAction } from '../components/dialog.tsx'
import { TextField } from '../components/fields.tsx'

const MECHANISMS: readonly Mechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512']

interface UserProps {
  readonly of?: UserInfo
  /** The existing users. A new user must not have the same name as one of them. */
  readonly others?: readonly UserInfo[]
  readonly onClose: () => void
}

export function UserDialog({ of, others = [], onClose }: UserProps) {
  const [user, setUser] = useState(of?.user ?? '')
  const [password, setPassword] = useState('')
  const [mechanisms, setMechanisms] = useState(of?.mechanisms ?? MECHANISMS)
  const action = useAction(async () => {
    if (others.some((other) => other.user === user)) {
      throw new Error(
        `User ${user} already exists. To change the password, click "Set password" in the ` +
          'list of users.',
      )
    }
    const seen = userVersion(of?.mechanisms ?? [])
    await callApi('setPassword', { user, password, mechanisms, seen })
    onClose()
  })
  const toggle = (name: Mechanism): void => {
    setMechanisms(MECHANISMS.filter((each) => mechanisms.includes(each) !== (each === name)))
  }
  return (
    <Dialog title={of === undefined ? 'New user' : `Set password for ${user}`} onClose={onClose}>
      <Form
        action={action}
        title={of === undefined ? 'Create' : 'Save'}
        isReady={user !== '' && password !== '' && mechanisms.length > 0}
        onClose={onClose}
      >
        {of === undefined ? <TextField label="Name" value={user} set={setUser} isFirst /> : null}
        <label class="stacked">
          <span>Password</span>
          <input
            class="field mono"
            type="password"
            autocomplete="new-password"
            autofocus={of !== undefined}
            value={password}
            onInput={(event) => setPassword(event.currentTarget.value)}
          />
        </label>
        <div class="beside">
          {MECHANISMS.map((name) => (
            <label key={name} class="check">
              <input
                type="checkbox"
                checked={mechanisms.includes(name)}
                onChange={() => toggle(name)}
              />
              {name}
            </label>
          ))}
        </div>
      </Form>
    </Dialog>
  )
}
