// The example's users and cars.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import type { Kafka } from 'kafkajs'
import { connectProducer } from '../../../lib/service.ts'
import type { Device } from '../device.ts'
import { sendJson } from '../kafka.ts'
import { hashPassword } from '../login/password.ts'
import type { User } from '../roles.ts'
import { FIRST_ADMIN } from '../users.ts'
import { call, logIn, retry } from './browser.ts'
import { CARS } from './driving.ts'

const PEOPLE = [
  { name: 'sam', fullName: 'Sam', role: 'support', superior: 'ada', place: 'AT-9' },
  { name: 'olga', fullName: 'Olga', role: 'owner', superior: 'sam', place: 'AT-3' },
  { name: 'omar', fullName: "Omar's rental cars", role: 'owner', superior: 'sam', place: 'AT-9' },
  { name: 'dan', fullName: 'Dan', role: 'driver', superior: 'olga', place: 'AT-3' },
  { name: 'dora', fullName: 'Dora', role: 'driver', superior: 'olga', place: 'DE-BY' },
]
/** All other cars belong to omar. */
const FAMILY_CARS: Record<string, string> = { 'car-01': 'olga', 'car-02': 'dan', 'car-03': 'dora' }
const MODELS = ['Hatchback', 'Estate', 'Van']

/** Gives the example's users the password that this run prints. Other users keep theirs. */
export async function setPasswords(admin: Kafka, password: string): Promise<void> {
  const rows = await Promise.all(
    [FIRST_ADMIN, ...PEOPLE].map(async ({ name }) => [name, await hashPassword(password)] as const),
  )
  const producer = await connectProducer(admin)
  await sendJson(producer, 'passwords', rows)
  await producer.disconnect()
}

/**
 * Adds the users and cars that are missing, and leaves the existing ones as they are. `file` lists
 * the cars of earlier runs, so that a device that has been removed does not return.
 */
export async function addPeopleAndCars(password: string, file: string): Promise<void> {
  // Nobody can lock the first admin.
  const admin = await logIn(FIRST_ADMIN.name, password)
  const list = async (path: string) =>
    (await retry(`Cannot list ${path}`, () => call(admin, `GET ${path}`), 200)).value
  const add = (token: string, path: string, body: object) =>
    retry(`Cannot add to ${path}`, () => call(token, `POST ${path}`, body), 201)

  const users = (await list('/users')) as User[]
  for (const person of PEOPLE) {
    if (users.some(({ name }) => name === person.name)) continue
    await add(await logIn(person.superior, password), '/users', { ...person, password })
  }
  const devices = (await list('/devices')) as Device[]
  const earlier = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as string[]) : []
  for (const [i, id] of CARS.entries()) {
    if (earlier.includes(id) || devices.some((device) => device.id === id)) continue
    const model = MODELS[i % MODELS.length]
    await add(admin, '/devices', { id, model, user: FAMILY_CARS[id] ?? 'omar' })
  }
  writeFileSync(`${file}.new`, JSON.stringify(CARS), { flush: true })
  renameSync(`${file}.new`, file)
}
