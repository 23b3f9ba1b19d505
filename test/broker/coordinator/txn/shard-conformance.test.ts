// Checks the transaction shard against the state machine contract, using random requests with
// failed appends, delayed commits and lost log tails.
import { randomBelow, type Random } from '../../../../base/random.ts'
import type { TxnRequest } from '../../../../src/broker/coordinator/txn/messages.ts'
import type { TxnState } from '../../../../src/broker/coordinator/txn/shard-state.ts'
import {
  type TxnInput,
  txnMachine,
  type TxnTypes,
} from '../../../../src/broker/coordinator/txn/shard.ts'
import { conformanceSuite } from '../../machine/conformance.ts'
import { IMAGE } from './shard-script.ts'

for (const transactionVersion of [0, 2]) {
  conformanceSuite<TxnTypes>(
    `the transaction shard with transaction.version ${transactionVersion}`,
    {
      machine: () => txnMachine,
      image: () => ({
        ...IMAGE,
        transactionVersion,
        timeoutCheckIntervalMs: 100,
        expirationMs: 500,
      }),
      token: (serial) => serial + 1,
      input: (random, token, state) => randomInput(random, token, { state, transactionVersion }),
      hard: (state) => state.hard,
    },
    20,
  )
}

function randomInput(
  random: Random,
  token: number,
  { state, transactionVersion }: { state: TxnState; transactionVersion: number },
): { input: TxnInput; token?: number } {
  const transactionalId = `t${randomBelow(random, 3)}`
  const known = state.hard.transactions.get(transactionalId)
  const producerId = known?.producerId ?? 1
  const producerEpoch = (known?.producerEpoch ?? 0) - (randomBelow(random, 6) === 0 ? 1 : 0)
  const producer = { transactionalId, producerId, producerEpoch, clientVersion: transactionVersion }
  const partitions = [{ topic: 't', partitions: [randomBelow(random, 3)] }]
  const isCommit = randomBelow(random, 2) === 0
  const freshProducerId = randomBelow(random, 1000)
  const requests = (request: Omit<TxnRequest, 'token'>) => ({
    input: { ...request, token } as TxnInput,
    token,
  })
  switch (randomBelow(random, 6)) {
    case 0: {
      const expected = randomBelow(random, 2) === 0 ? null : { producerId, producerEpoch }
      const timeoutMs = 1 + randomBelow(random, 300)
      const request = { transactionalId, timeoutMs, expected, freshProducerId }
      return requests({ kind: 'init', request })
    }
    case 1:
    case 2:
      return requests({ kind: 'add', request: { ...producer, partitions } })
    case 3:
      return requests({ kind: 'end', request: { ...producer, isCommit, freshProducerId } })
    case 4:
      return requests({ kind: 'verify', request: { ...producer, partitions } })
    default:
      return { input: { kind: 'marked', ended: { ...producer, partitions, isCommit } } }
  }
}
