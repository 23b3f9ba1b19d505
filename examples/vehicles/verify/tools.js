// What the checks of this demo share.
import { check } from '../../lib/checks.js'
import { samsa } from '../../lib/samsa.js'
import { call } from '../world/people.js'

/** For an answer that has to be right at the first try, as a refusal. */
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
