// Accepts or rejects transfers, and writes the ledger.
import { handleExit, runTopology } from '../../../lib/service.ts'
import { buildWallets } from '../wallets.ts'
import { DEAD_LETTERS } from '../topics.ts'

handleExit()
await runTopology(buildWallets(), 'wallets', DEAD_LETTERS)
console.log('The wallet service is running')
