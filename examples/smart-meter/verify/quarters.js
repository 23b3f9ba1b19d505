// Runs the example's topology in a process of its own, so that run.sh can kill it.
import { buildTopology } from '../../../dist/examples/smart-meter-topology.js'
import { runTopology } from '../../lib/application.js'

await runTopology(buildTopology(), 'quarters', { unreadableRecords: { deadLetterTopic: 'sma-unreadable' } })
