// Searches the logs in OpenSearch.
import { handleExit } from '../../../lib/service.ts'
import { activeUserOf, serveApi } from '../api.ts'
import { searchLogs } from '../search.ts'
import { portOf } from '../settings.ts'
import { openTables } from '../tables.ts'

handleExit()
const { users } = await openTables('users')
await serveApi(portOf('SEARCH_URL'), { 'GET /logs': searchLogs }, activeUserOf(users))
console.log('The search service is running')
