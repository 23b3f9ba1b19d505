// Gives maintenance advice, and predicts oil changes.
import { handleExit } from '../../../lib/service.ts'
import { buildHealth } from '../health.ts'
import { runAsService } from '../kafka.ts'
import { checkupSerde } from '../obd.ts'

handleExit()
await runAsService(buildHealth(await checkupSerde()))
console.log('The health service is running')
