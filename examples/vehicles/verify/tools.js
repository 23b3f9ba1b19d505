// Helpers shared by this example's checks.
import { check } from '../../lib/checks.js'
import { samsa } from '../../lib/samsa.js'
import { call } from '../world/people.js'

/** Checks a value once without retrying, for results that must be correct immediately, such as a rejected request. */
export const checkNow = (what, found, expected) => check(what, () => found, expected, 0)

export const get = async (token, path) => (await call(token, `GET ${path}`)).value

export const readRecords = (topic, ...options) =>
  samsa(
    'consume',
    topic,
    '--from-beginning',
    '--committed',
    '--command-config',
    process.env.CLIENT_PROPERTIES,
    ...options,
  )

export const sorted = (texts) => texts.toSorted((a, b) => a.localeCompare(b))
