// Serves the countries and states to every user and service with a valid token.
import { connectProducer, handleExit } from '../../../lib/service.ts'
import { serveApi } from '../api.ts'
import { kafkaOf } from '../kafka.ts'
import { changesTo, loadPlaces, placeRoutes } from '../places.ts'
import { portOf } from '../settings.ts'
import { openTables, saverOf } from '../tables.ts'

handleExit()
const list = loadPlaces()
const { places } = await openTables('places')
const save = saverOf(await connectProducer(kafkaOf()), 'places', places)
await save(...changesTo(places, list))
await serveApi(portOf('PLACES_URL'), placeRoutes(places), (subject) => subject)
console.log('The places service is running')
