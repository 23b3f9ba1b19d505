// The Transactions page. It lists open transactions, their state and the offsets at which they
// block consumers.
import { useState } from 'preact/hooks'
import type { TransactionInfo, TransactionPartition } from '../../contract.ts'
import { pathTo } from '../routing.ts'
import { transactionVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { Confirm, Failure } from '../components/dialog.tsx'
import { age, count, fullTime } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { useCoordinators } from '../components/missing-coordinators.tsx'

const POLL_INTERVAL_MS = 2000

export function TransactionsPage() {
  const { response, error, reload } = usePolled('transactions', POLL_INTERVAL_MS, (signal) =>
    callApi('transactions', {}, signal),
  )
  const { isComplete, notice } = useCoordinators('transactions')
  const [aborted, setAborted] = useState<TransactionInfo>()
  const canChange = useCanChange()
  return (
    <section class="page">
      <header class="bar">
        <h1>Transactions</h1>
        <span class="faint">
          {!response || !isComplete ? '' : `${count(response.length)} open`}
        </span>
      </header>
      <Failure error={error} />
      {notice}
      <div class="scroll">
        {isComplete && response?.length === 0 ? (
          <div class="empty">
            <p>No open transactions.</p>
            <p>
              An open transaction blocks consumers with isolation.level=read_committed until it
              ends.
            </p>
          </div>
        ) : (
          <ul class="cards">
            {(response ?? []).map((one) => (
              <li key={one.transactionalId}>
                <Transaction of={one} />
                {canChange && one.state === 'Ongoing' ? (
                  <button class="button danger small" onClick={() => setAborted(one)}>
                    Abort
                  </button>
                ) : null}
              </li>
            ))}
          </ul>
        )}
      </div>
      {aborted === undefined ? null : (
        <Confirm
          title={`Abort the transaction of ${aborted.transactionalId}`}
          text={
            'Consumers with read_committed will skip the records of this transaction. ' +
            'Its producer must be restarted.'
          }
          action="Abort transaction"
          onClose={() => {
            setAborted(undefined)
            reload()
          }}
          version={transactionVersion(aborted)}
          run={(seen) =>
            callApi('abortTransaction', { transactionalId: aborted.transactionalId, seen })
          }
        />
      )}
    </section>
  )
}

function Transaction({ of }: { readonly of: TransactionInfo }) {
  const { transactionalId, state, startedAt, places } = of
  return (
    <div class="grow">
      <p>
        <strong class="mono">
          <bdi>{transactionalId}</bdi>
        </strong>{' '}
        <span class={`badge ${state === 'Ongoing' ? 'warn' : ''}`}>{state}</span>{' '}
        <span class="faint" title={fullTime(startedAt)}>
          open for {age(Date.now() - startedAt)}
        </span>
      </p>
      <p>{describeState(of)}</p>
      <p class="faint">
        {places.length === 0
          ? 'The transaction has not written any records yet.'
          : places.map(PartitionLink)}
      </p>
    </div>
  )
}

function describeState({ state, startedAt, timeoutMs }: TransactionInfo): string {
  if (state === 'PrepareCommit')
    return 'The transaction is being committed. Commit markers are being written to its partitions.'
  if (state === 'PrepareAbort')
    return 'The transaction is being aborted. Abort markers are being written to its partitions.'
  const left = timeoutMs - (Date.now() - startedAt)
  const end = left > 0 ? `will time out in ${age(left)}` : 'is about to time out'
  return `The producer has not committed or aborted yet. The transaction ${end}.`
}

function PartitionLink({ topic, partition, startOffset }: TransactionPartition) {
  return (
    <span class="place" key={`${topic} ${partition}`}>
      <a href={pathTo('topics', topic, 'log')}>
        {topic}-{partition}
      </a>
      {startOffset === null ? '' : ` (blocks consumers at offset ${count(startOffset)})`}
    </span>
  )
}
