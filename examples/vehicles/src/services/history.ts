// Records the trips and alerts of each car.
import { handleExit } from '../../../lib/service.ts'
import { buildHistory } from '../history.ts'
import { runAsService } from '../kafka.ts'
import { readingSerde } from '../obd.ts'

handleExit()
await runAsService(buildHistory(await readingSerde()))
console.log('The history service is running')
