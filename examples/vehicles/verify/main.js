// The entry point of `run.sh --verify`. Checks the services' results for the cars' data, and their access control.
import { setTimeout as sleep } from 'node:timers/promises'
import { summary } from '../../lib/checks.js'
import { clientToken } from '../shared/kafka.js'
import { logIn } from '../world/people.js'
import { checkBroker, checkExpired, checkLogin, checkPlaces, checkRoles } from './access.js'
import { checkDevice } from './device.js'
import { checkDriving, checkHealth, checkNotifications } from './fleet.js'
import { checkLogs } from './logs.js'

const expiring = await clientToken()
const expiry = sleep(1000 * process.env.CLIENT_TOKEN_SECONDS)
const tokens = {}
for (const name of ['ada', 'sam', 'olga', 'omar', 'dan']) tokens[name] = await logIn(name)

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
await checkLogs(tokens)
summary()
