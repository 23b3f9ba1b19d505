// Transactions that are open now, what each waits for, and the readers that wait for it.
import { useState } from 'preact/hooks'
import type { TransactionFacts, TransactionPlace } from '../contract.ts'
import { pathTo } from './address.ts'
import { ask } from './ask.ts'
import { useCanChange } from './cluster.ts'
import { Confirm, Failure } from './dialog.tsx'
import { age, count, fullTime } from './format.ts'
import { usePolled } from './hooks.ts'
import { MissingCoordinators } from './missing-coordinators.tsx'

const EVERY_MS = 2000

export function TransactionsPage() {
  const { answer, error, reload } = usePolled('transactions', EVERY_MS, (signal) =>
    ask('transactions', {}, signal),
  )
  const [aborted, setAborted] = useState<string>()
  const canChange = useCanChange()
  return (
    <section class="page">
      <header class="bar">
        <h1>Transactions</h1>
        <span class="faint">{answer === undefined ? '' : `${count(answer.length)} open`}</span>
      </header>
      <Failure error={error} />
      <MissingCoordinators of="transactions" />
      <div class="scroll">
        {answer?.length === 0 ? (
          <div class="empty">
            <p>No transaction is open.</p>
            <p>One that stays open holds up all readers of committed records. It appears here.</p>
          </div>
        ) : (
          <ul class="cards">
            {(answer ?? []).map((one) => (
              <li key={one.transactionalId}>
                <Transaction of={one} />
                {canChange && one.state === 'Ongoing' ? (
                  <button
                    class="button danger small"
                    onClick={() => setAborted(one.transactionalId)}
                  >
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
          title={`Abort the transaction of ${aborted}`}
          text="Readers of committed records never see it, and its producer has to begin anew."
          action="Abort transaction"
          onClose={() => {
            setAborted(undefined)
            reload()
          }}
          run={() => ask('abortTransaction', { transactionalId: aborted })}
        />
      )}
    </section>
  )
}

function Transaction({ of }: { readonly of: TransactionFacts }) {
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
      <p>{sentenceOn(of)}</p>
      <p class="faint">{places.length === 0 ? 'It has written nothing yet.' : places.map(Place)}</p>
    </div>
  )
}

function sentenceOn({ state, startedAt, timeoutMs }: TransactionFacts): string {
  if (state === 'PrepareCommit') return 'Committed: it waits until all its partitions know.'
  if (state === 'PrepareAbort') return 'Aborted: it waits until all its partitions know.'
  const left = timeoutMs - (Date.now() - startedAt)
  const end = left > 0 ? `is aborted in ${age(left)}` : 'is about to be aborted'
  return `It waits for its producer to commit or abort, and ${end} otherwise.`
}

function Place({ topic, partition, startOffset }: TransactionPlace) {
  return (
    <span class="place" key={`${topic} ${partition}`}>
      <a href={pathTo('topics', topic, 'log')}>
        {topic} {partition}
      </a>
      {startOffset === null ? '' : ` holds readers at ${count(startOffset)}`}
    </span>
  )
}
