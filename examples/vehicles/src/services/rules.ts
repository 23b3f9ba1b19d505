// Raises the alerts.
import { handleExit } from '../../../lib/service.ts'
import { runAsService } from '../kafka.ts'
import { readingSerde } from '../obd.ts'
import { buildRules } from '../rules.ts'

handleExit()
await runAsService(buildRules(await readingSerde()))
console.log('The rule service is running')
