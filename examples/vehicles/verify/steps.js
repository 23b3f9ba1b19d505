// The order of the checks.
import { setTimeout as sleep } from 'node:timers/promises'
import { clientToken } from '../src/clients.ts'
import { logIn } from '../src/simulation/browser.ts'
import { checkBroker, checkExpired, checkLogin, checkPlaces, checkRoles } from './access.js'
import { checkDevice } from './device.js'
import { checkDriving, checkHealth, checkNotifications, subscribePhones } from './fleet.js'
import { checkLogs } from './logs.js'

export async function runChecks(tokenSeconds, canSearch) {
  const expiring = await clientToken()
  const expiry = sleep(1000 * tokenSeconds)
  const tokens = {}
  for (const name of ['ada', 'sam', 'olga', 'omar', 'dan']) tokens[name] = await logIn(name, process.env.PASSWORD)

  await subscribePhones()
  const now = Math.floor(Date.now() / 1000)
  const alerts = await checkDriving(tokens, now - 400, 300)
  const advice = await checkHealth(tokens, now)
  await checkNotifications([...alerts, ...advice])
  await checkLogin(tokens)
  await checkRoles(tokens)
  await checkPlaces(tokens)
  await checkBroker(tokens)

  // After this wait, every service's first token has expired, so the remaining checks also test token renewal.
  await expiry
  await checkExpired(expiring)
  await checkDevice(tokens)
  await checkLogs(tokens, canSearch)
}
