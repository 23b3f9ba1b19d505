// The role hierarchy. Each role includes the permissions of the roles below it. Every user except the first admin has a
// superior.
//   admin     Adds support users, and has full access to the broker
//   support   Adds owners, registers devices, and sees every car and the logs
//   owner     Adds drivers, switches the family's devices on and off, and sets their speed limits
//   driver    Sees their own cars
import { HttpError } from '../../lib/http.js'

export const ROLES = ['admin', 'support', 'owner', 'driver']

export const rolesBelow = (user) => ROLES.slice(ROLES.indexOf(user.role) + 1)
const isAtLeast = (user, role) => user.role === role || rolesBelow(user).includes(role)

export function requireRole(user, role) {
  if (!isAtLeast(user, role)) throw new HttpError(403, `this request requires the role ${role}, but ${user.name} has the role ${user.role}`)
}

/** Returns whether `user` may see the user called `name` and that user's cars. `users` is the table of all users. */
export function sees(user, name, users) {
  if (isAtLeast(user, 'support') || name === user.name) return true
  const superior = users.get(name)?.superior ?? null
  return superior !== null && sees(user, superior, users)
}
