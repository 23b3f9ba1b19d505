// The hierarchy. A role may do all that the roles after it may, and each user but the first has a superior.
//   admin     adds support; may do everything at the broker
//   support   adds owners, registers devices, sees every car and the logs
//   owner     adds drivers; switches the family's devices off and on, and sets their speed limits
//   driver    sees the own cars
import { Refusal } from '../../lib/http.js'

export const ROLES = ['admin', 'support', 'owner', 'driver']

export const rolesBelow = (user) => ROLES.slice(ROLES.indexOf(user.role) + 1)
const isAtLeast = (user, role) => user.role === role || rolesBelow(user).includes(role)

export function requireRole(user, role) {
  if (!isAtLeast(user, role)) throw new Refusal(403, `this needs the role ${role}, and ${user.name} is ${user.role}`)
}

/** Whether a user may see another one, and that one's cars. `users` is the table. */
export function sees(user, name, users) {
  if (isAtLeast(user, 'support') || name === user.name) return true
  const superior = users.get(name)?.superior ?? null
  return superior !== null && sees(user, superior, users)
}
