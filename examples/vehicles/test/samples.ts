// Sample data for the tests, which use JSON in place of Avro.
import { Serdes, type TopologyTestDriver } from 'samsa/streams'
import { toDegrees } from '../src/city.ts'
import type { Device } from '../src/device.ts'
import type { Checkup, Reading } from '../src/obd.ts'

export const CAR = 'car-01'
/** A time in seconds, at which the tests begin. */
export const START = 1_700_000_000

export function deviceOf(fields: Partial<Device> = {}): Device {
  return { id: CAR, model: 'Van', user: 'olga', isActive: true, speedLimit: 50, ...fields }
}

export function readingAt(second: number, fields: Partial<Reading> = {}): Reading {
  const engine = { speed: 40, rpm: 2000, coolant: 90, km: 100 }
  return { time: START + second, ...toDegrees([2, 2]), ...engine, ...fields }
}

export function checkupAt(time: number, fields: Partial<Checkup> = {}): Checkup {
  const tyres = [2.4, 2.4, 2.4, 2.4]
  return { time, oilLife: 90, oilLevel: 90, coolantLevel: 90, tyres, ...fields }
}

/** Sends the values with the car as their key. */
export function send(driver: TopologyTestDriver, topic: string, ...values: unknown[]): void {
  const input = driver.createInputTopic(topic, Serdes.string, Serdes.json())
  for (const value of values) input.pipeInput(CAR, value, START * 1000)
}

export function read<Value>(driver: TopologyTestDriver, topic: string): Value[] {
  const output = driver.createOutputTopic(topic, Serdes.string, Serdes.json<Value>())
  return output.readValuesToList().filter((value) => value !== null)
}
