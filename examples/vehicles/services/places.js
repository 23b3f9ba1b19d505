// Serves static data: the ISO 3166 countries and states from the iso-codes package. They are stored in the compacted
// topic `places`, so loading the same list again, or a newer one, overwrites the entries key by key.
import { readFileSync } from 'node:fs'
import { HttpError } from '../../lib/http.js'
import { serveApi } from '../shared/api.js'
import { connectSender, openTables, valuesOf } from '../shared/kafka.js'

const list = (part) => JSON.parse(readFileSync(`${process.env.ISO_CODES}/iso_${part}.json`, 'utf8'))[part]

const send = await connectSender()
await send(
  'places',
  list('3166-1').map(({ alpha_2: code, name }) => [`country/${code}`, { code, name }]),
)
await send(
  'places',
  list('3166-2').map(({ code, name }) => [`state/${code}`, { code, name }]),
)
const [places] = await openTables('places')

/**
 * Returns the places whose key starts with `prefix`. Tables are sorted by key, and "~" sorts after every character in a
 * code.
 */
const beginningWith = (prefix) => valuesOf(places.range(prefix, `${prefix}~`))

function find(kind, code) {
  const place = places.get(`${kind}/${code}`)
  if (place === null) throw new HttpError(404, `unknown ${kind} ${code}`)
  return place
}

serveApi(process.env.PLACES_URL, {
  'GET /countries': () => beginningWith('country/'),
  'GET /countries/:id/states': ({ id }) => beginningWith(`state/${find('country', id).code}-`),
  // Some countries have no states.
  'GET /places/:id': ({ id }) => {
    const country = find('country', id.split('-')[0])
    return { code: id, name: id === country.code ? country.name : `${find('state', id).name}, ${country.name}` }
  },
})
