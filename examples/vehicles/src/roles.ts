// The role hierarchy. Each role includes the permissions of the roles below it.
//   admin     Adds support users, and has full access to the broker
//   support   Adds owners, registers, reassigns and removes devices, and sees all cars and logs
//   owner     Adds drivers, switches the family's devices on and off, and sets their limits
//   driver    Sees their own cars
import { withFields } from '../../lib/fields.ts'
import { HttpError } from '../../lib/json-api.ts'
import type { Table } from './tables.ts'

const ROLES = ['admin', 'support', 'owner', 'driver'] as const
export type Role = (typeof ROLES)[number]

export interface User {
  name: string
  fullName: string
  role: Role
  /** The user who added this one. Null only for the first admin. */
  superior: string | null
  place: string
  isActive: boolean
}

export function checkUser(value: unknown): User {
  const user = withFields<User>({ name: 'string', fullName: 'string', isActive: 'boolean' })(value)
  if (!ROLES.includes(user.role)) throw new TypeError(`"role" must be one of ${ROLES.join(', ')}`)
  return user
}

export function rolesBelow(user: User): Role[] {
  return ROLES.slice(ROLES.indexOf(user.role) + 1)
}

export function requireRole(user: User, role: Role): void {
  if (isAtLeast(user, role)) return
  throw new HttpError(
    403,
    `this request requires the role ${role}, but ${user.name} has the role ${user.role}`,
  )
}

/** Returns whether `user` may see the user called `name`, and that user's cars. */
export function sees(user: User, name: string, users: Table<User>): boolean {
  if (isAtLeast(user, 'support') || name === user.name) return true
  const superior = users.get(name)?.superior ?? null
  return superior !== null && sees(user, superior, users)
}

export function isAtLeast(user: User, role: Role): boolean {
  return user.role === role || rolesBelow(user).includes(role)
}
