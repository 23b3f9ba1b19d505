// Checks the whole example with --mqtt: readings reach the page through Mosquitto, and a command reaches its meter.
import { check, pageState, summary } from '../../lib/checks.js'

const url = `http://localhost:${process.env.PAGE_PORT}`
const byMeter = async (pick) => Object.fromEntries((await pageState(url)).meters.map((meter) => [meter.name, pick(meter)]))

await check('the page has two hours of quarters', () => byMeter(({ quarters }) => quarters.length), { 90296857: 8, 90296858: 8, 90311200: 8 })
await fetch(`${url}/relay`, { method: 'POST', body: 'meter=90296858&state=on' })
const relays = () => byMeter(({ readings }) => readings.at(-1)?.relay)
await check('a command switches only its meter', relays, { 90296857: false, 90296858: true, 90311200: false })
summary()
