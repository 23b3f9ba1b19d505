// Tests which messages the intake admits, without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { buildIntake, type Refusal } from '../src/intake.ts'
import { DAY_S, decodeReading, encodeReading, type Reading } from '../src/obd.ts'
import { CAR, checkupAt, deviceOf, read, readingAt, send, START } from './samples.ts'

function startIntake() {
  const driver = new TopologyTestDriver(buildIntake(Serdes.json(), Serdes.json()))
  return {
    driver,
    sendReadings: (...seconds: number[]) =>
      send(driver, 'obd', ...seconds.map((second) => encodeReading(readingAt(second)))),
    admitted: () => read<Reading>(driver, 'readings').map(({ time }) => time - START),
    reasons: () => read<Refusal>(driver, 'refused').map(({ reason }) => reason),
  }
}

test('decodes the OBD values of a reading', () => {
  const { driver } = startIntake()
  const { time, lat, lon } = readingAt(0)
  const obd = { '05': '82', '0C': '1F40', '0D': '28', A6: '000003E8' }
  send(driver, 'devices', deviceOf())
  send(driver, 'obd', { time, lat, lon, obd })
  assert.deepEqual(read(driver, 'readings'), [
    { time, lat, lon, coolant: 90, rpm: 2000, speed: 40, km: 100 },
  ])
  assert.throws(() => decodeReading({ time, lat, lon, obd: { ...obd, '0D': 'zz' } }), /"speed"/)
})

test('admits readings only while the device is registered and active', () => {
  const { driver, sendReadings, admitted, reasons } = startIntake()
  sendReadings(0)
  send(driver, 'devices', deviceOf())
  sendReadings(1)
  send(driver, 'devices', deviceOf({ isActive: false }))
  sendReadings(2)
  assert.deepEqual([admitted(), reasons()], [[1], ['not registered', 'switched off']])
})

test('admits a repeated reading or checkup only once', () => {
  const { driver, sendReadings, admitted } = startIntake()
  send(driver, 'devices', deviceOf())
  sendReadings(0, 1, 1, 0, 2)
  send(driver, 'obd-checkups', checkupAt(START), checkupAt(START))
  assert.deepEqual(admitted(), [0, 1, 2])
  assert.deepEqual(read(driver, 'checkups'), [checkupAt(START)])
})

test('refuses a reading with a wrong clock, and still admits the next one', () => {
  const { driver, sendReadings, admitted, reasons } = startIntake()
  send(driver, 'devices', deviceOf())
  sendReadings(-2 * DAY_S, DAY_S, 0)
  assert.deepEqual(reasons(), ['timestamp out of range', 'timestamp out of range'])
  assert.deepEqual(admitted(), [0])
})

test('takes the car from the value, and fails if a reading names none', () => {
  const { driver, admitted } = startIntake()
  send(driver, 'devices', deviceOf())
  const input = driver.createInputTopic('obd', Serdes.string, Serdes.json())
  const reading = encodeReading(readingAt(0))
  input.pipeInput(null, { ...reading, car: CAR }, START * 1000)
  assert.deepEqual(admitted(), [0])
  assert.throws(() => input.pipeInput(null, reading, START * 1000), /"car", or else the key/)
})
