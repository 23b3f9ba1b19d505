// Streams course reviews from a REST service through Kafka into PostgreSQL, and shows them on a web
// page. Without PostgreSQL, it downloads PGlite.
//   --verify   Check every row, also after killing a service and the broker. Needs PostgreSQL
import { handleExit } from '../../lib/exit.ts'
import { Workspace } from '../../lib/workspace.ts'
import { startSystem } from './system.ts'

handleExit()
const workspace = new Workspace(new URL('..', import.meta.url))
if (workspace.isVerifying) await workspace.verify()

const system = await startSystem(workspace)
console.log(`Reviews flow from a REST API through Kafka into ${system.databaseName}.

  Open     ${system.pageUrl}
  API      ${system.apiUrl}/reviews
  Map      ${system.mapUrl}
  Kafka    ${system.bootstrapServers}
  Schemas  ${system.registryUrl}
${workspace.describeFolders()}

Press Ctrl-C to stop.`)
await workspace.startService('reviewers', { isEssential: true })
