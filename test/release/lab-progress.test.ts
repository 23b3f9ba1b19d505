// A learner's progress, as 0.10.0 and earlier releases saved it in lab.json and in the browser.
import { expect, test } from 'vitest'
import { bookmarksOf, readLog, writeLog } from '../../src/addons/lab/bookmarks.ts'
import { readLibrary } from '../../src/addons/lab/library.ts'
import { lessonFiles } from '../addons/lab/lesson-files.ts'

const files = lessonFiles().map(([name, text]) => ({ name: name.replace('.md', ''), text }))
const { lessons } = readLibrary({ version: '1', files })
const NAMES = lessons.map(({ name }) => name)

/** Returns the progress that the lab shows, and checks that saving it again changes nothing. */
function open(saved: object, names = NAMES) {
  const log = readLog(JSON.stringify(saved), names)!
  expect(readLog(writeLog(log), names)).toEqual(log)
  return bookmarksOf(log)
}

// The titles are those of the steps that 0.10.0 opens.
test.each([
  ['03-groups', 3, '03-groups', 'Crash a consumer'],
  ['03-groups', 4, '10-raft', 'Kill the group coordinator'],
  ['03-groups', 5, '10-raft', 'Use the consumer protocol'],
  ['03-groups', 6, '10-raft', 'Watch an incremental rebalance'],
  ['03-groups', 7, '03-groups', 'Try it in a terminal'],
  ['10-raft', 3, '10-raft', 'Restore the majority'],
  ['10-raft', 8, '10-raft', 'Start a consumer group'],
  ['10-raft', 5, '10-raft', 'Kill the group coordinator'],
  ['10-raft', 7, '10-raft', 'Watch an incremental rebalance'],
  ['10-raft', 4, '10-raft', 'Try it in a terminal'],
])(
  'progress in %s at number %i opens %s at "%s", also once saved again',
  (name, number, lesson, title) => {
    const migrated = open({ last: name, steps: { [name]: number }, finished: [] })
    expect(migrated.last).toBe(lesson)
    expect(lessons[NAMES.indexOf(lesson)].steps[migrated.steps[lesson]].title).toBe(title)
  },
)

test('keeps all other progress, and the further position in lesson 10', () => {
  const others = { last: '08-acks', language: 'de', finished: ['01-log'] }
  expect(open({ ...others, steps: { '03-groups': 4, '08-acks': 4, '10-raft': 7 } })).toEqual({
    ...others,
    steps: { '03-groups': 4, '08-acks': 4, '10-raft': 7 },
  })
})

test("keeps the position in a teacher's lesson that has the name of a built-in one", () => {
  const saved = { steps: { '10-raft': 4, '10-raft+': 4 }, finished: [] }
  expect(open(saved, ['10-raft', '10-raft+']).steps).toEqual({ '10-raft': 4, '10-raft+': 8 })
})
