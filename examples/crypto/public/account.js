// The visitor's wallet, transfers and alarms. Every request goes to the gateway with the API key
// that the visitor has pasted, which stays in this module's memory.
import { onSubmit, request } from '../../lib/actions.js'
import { create, fill } from '../../lib/live.js'
import { money } from './format.js'

/** This uses a third of the default rate limit, which is 60 requests per minute. */
const REFRESH_MS = 3000

const [walletForm, transferForm, alarmForm] = document.forms
let key
let account
let quotes = []
let isAlarmEdited = false

const call = (method, route, fields) =>
  request(method, `/api${route}`, fields, { 'x-api-key': key })

/** Suggests an alarm just above the lowest price, so that it arrives with the next round. */
export function suggestAlarm(pairs = quotes) {
  quotes = pairs
  const { coin, below } = alarmForm.elements
  const quote = quotes.find(({ pair }) => pair.startsWith(`${coin.value}/`))
  if (!quote || isAlarmEdited || below === document.activeElement) return
  below.value = Number((quote.low * 1.01).toPrecision(3))
}

alarmForm.elements.below.addEventListener('input', () => (isAlarmEdited = true))
alarmForm.elements.coin.addEventListener('change', () => {
  isAlarmEdited = false
  suggestAlarm()
})
document.querySelector('#forget').addEventListener('click', () => location.reload())
setInterval(() => key && !document.hidden && refresh(), REFRESH_MS)

onSubmit(walletForm, async (fields) => {
  // The visitor may paste the whole line that the terminal has printed.
  const pasted = /[\w-]+\.[\w-]+/.exec(fields.key)?.[0] ?? ''
  const opened = await request('GET', '/api/account', undefined, { 'x-api-key': pasted }).catch(
    (error) => {
      if (error.status === 401) error.message = 'This API key is not valid.'
      throw error
    },
  )
  key = pasted
  walletForm.reset()
  for (const { elements } of [transferForm, alarmForm]) {
    elements.coin.replaceChildren(...opened.coins.map((coin) => new Option(coin)))
  }
  show(opened)
  suggestAlarm()
})

onSubmit(transferForm, async ({ to, coin, amount, action }, trail, id) => {
  const isDeposit = action === 'deposit'
  const route = isDeposit ? '/deposits' : '/transfers'
  // The gateway responds with 422 if the wallet service has rejected the transfer.
  const send = () =>
    call('POST', route, { id, to, coin, amount: Number(amount) }).catch((error) => {
      if (error.status === 422) return error.result
      throw error
    })
  let receipt = await send()
  const isPending = () => receipt.result.includes('pending')
  // A retry has the same ID, so it cannot pay twice.
  await trail.waitFor('the wallet service', async () => {
    if (isPending()) receipt = await send()
    return !isPending()
  })
  trail.passed('transfers', `Stored under the key ${coin}.`)
  if (receipt.result !== 'done') {
    return trail.passed('receipts', `Rejected: ${receipt.result}.`, 'bad')
  }
  const sender = isDeposit ? 'the bank' : 'you'
  trail.passed('receipts', `Done. That left ${sender} with ${receipt.balance} ${coin}.`)
  trail.passed('ledger', `−${amount} for ${sender}, +${amount} for ${to}.`)
  await refresh()
})

onSubmit(alarmForm, setAlarm, { sendsId: false })

async function setAlarm(fields, trail) {
  const [coin, below] = [fields.coin, Number(fields.below)]
  const isMatch = (note) => note.pair.startsWith(`${coin}/`) && note.below === below
  const earlier = new Set(account.inbox.filter(isMatch).map(({ time }) => time))
  await call('POST', '/alarms', { coin, below })
  trail.passed('alarms', `Stored for ${coin} below ${money(below)}.`)
  const findNew = () => account?.inbox.find((note) => isMatch(note) && !earlier.has(note.time))
  const { exchange, price } = await trail.waitFor('such a price', findNew, Infinity)
  trail.passed('best-prices', `${exchange} offers ${money(price)}.`)
  trail.passed('inboxes', 'The alarm has arrived.')
}

async function refresh() {
  try {
    show(await call('GET', '/account'))
  } catch (error) {
    if (error.status === 401) show(undefined)
    fill(document, { stale: `Cannot update the wallet: ${error.message}` })
  }
}

function show(latest) {
  account = latest
  if (!account) key = undefined
  document.querySelector('#closed').hidden = Boolean(account)
  document.querySelector('#opened').hidden = !account
  transferForm.querySelector('fieldset').disabled = !account?.wallet
  document.querySelector('#deposit').hidden = account?.role !== 'admin'
  alarmForm.querySelector('fieldset').disabled = !account
  if (!account) return

  const { name, role, wallet, inbox } = account
  fill(document, { user: `${name}, ${role}${wallet ? '' : ', has no wallet'}`, stale: '' })
  const balances = Object.entries(wallet ?? {}).map(([coin, balance]) =>
    create('balance', { coin, balance: balance.toLocaleString('en-US') }),
  )
  document.querySelector('#balances').replaceChildren(...balances)
  const notes = inbox.slice(0, 3).map(({ pair, below, price, exchange }) => {
    const text = `fell below ${money(below)}, to ${money(price)} at ${exchange}`
    return create('note', { pair, text })
  })
  document.querySelector('#inbox').replaceChildren(...notes)
}
