// Serves the web page. It does not use Kafka.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { handleExit } from '../../../lib/service.ts'
import { createPageListener, type Notice } from '../page.ts'
import { portOf, setting } from '../settings.ts'

handleExit()
const server = createServer(createPageListener(JSON.parse(setting('NOTICES')) as Notice[]))
await once(server.listen(portOf('PAGE_URL'), 'localhost'), 'listening')
console.log('The page is running')
