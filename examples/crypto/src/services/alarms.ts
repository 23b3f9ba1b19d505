// Notifies users when a price falls below their alarm.
import { handleExit, runTopology } from '../../../lib/service.ts'
import { buildAlarms } from '../alarms.ts'
import { DEAD_LETTERS } from '../topics.ts'

handleExit()
await runTopology(buildAlarms(), 'alarms', DEAD_LETTERS)
console.log('The alarm service is running')
