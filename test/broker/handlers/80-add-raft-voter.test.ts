import { expect, test } from 'vitest'
import { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import { errors } from '../../../protocol/errors.ts'
import { addRaftVoter } from '../../../src/broker/handlers/controller/change-voters.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { versionsOf } from './group-harness.ts'

const DIRECTORY = 'hl9TDVcpSVCcOlnyJeZDFA'

test.each(versionsOf(addRaftVoter))(
  'version %i rejects a voter that cannot be added, with the reason',
  async (version) => {
    const link = (await BrokerHarness.start()).link()
    const voter = { clusterId: null, timeoutMs: 1000, voterId: 2, voterDirectoryId: DIRECTORY }
    const listeners = [{ name: 'CONTROLLER', host: 'localhost', port: 9093 }]
    expect(link.sendRequest(AddRaftVoter, version, { ...voter, listeners })).toEqual({
      throttleTimeMs: 0,
      errorCode: errors.UNSUPPORTED_VERSION,
      errorMessage: "Cluster doesn't support adding voter because the kraft.version feature is 0",
    })
    const nowhere = { ...voter, listeners: [{ ...listeners[0]!, name: 'OTHER' }] }
    expect(link.sendRequest(AddRaftVoter, version, nowhere)).toMatchObject({
      errorCode: errors.INVALID_REQUEST,
      errorMessage:
        "Add voter request didn't include the endpoint (Endpoints(endpoints={ListenerName(OTHER)=" +
        'localhost/<unresolved>:9093})) for the default listener ListenerName(CONTROLLER)',
    })
    const elsewhere = { ...voter, listeners, clusterId: 'other' }
    expect(link.sendRequest(AddRaftVoter, version, elsewhere).errorCode).toBe(
      errors.INCONSISTENT_CLUSTER_ID,
    )
  },
)
