// Predicts the next mean price of each pair.
import { handleExit, runTopology } from '../../../lib/service.ts'
import { buildPredictions } from '../prediction.ts'
import { DEAD_LETTERS } from '../topics.ts'

handleExit()
await runTopology(buildPredictions(), 'predictions', DEAD_LETTERS)
console.log('The prediction service is running')
