// Writes the notifications for the drivers' phones.
import { handleExit } from '../../../lib/service.ts'
import { runAsService } from '../kafka.ts'
import { buildNotifier } from '../notify.ts'

handleExit()
await runAsService(buildNotifier())
console.log('The notification service is running')
