// The Python clients. Each library is installed from a file of pinned versions into its own virtual
// environment in the cache. kcat is here too, because its program is written in Python.
import path from 'node:path'
import { runProgram } from '../../../../support/program.ts'
import { fetched } from '../../fetched.ts'
import { PYTHON, requireKcat } from '../../prepare.ts'
import type { ClientProgram } from '../client-program.ts'
import { missingPrerequisite } from '../../../../support/prerequisite.ts'

const PROGRAMS = 'test/e2e/real-clients/matrix/programs/python'
const LINES = `${PROGRAMS}/lines.py`
const KCAT = 'test/e2e/real-clients/matrix/programs/kcat/kcat.py'

export const python: readonly ClientProgram[] = [
  {
    name: 'confluent-kafka',
    title: 'confluent-kafka 2.17.0 (librdkafka 2.17.0)',
    language: 'Python',
    ...inEnvironment('confluent-kafka', ['librdkafka.py']),
  },
  {
    name: 'kafka-python-2',
    title: 'kafka-python 2.0.2',
    language: 'Python',
    ...inEnvironment('kafka-python-2', ['kafka_python_2.py', 'kafkapython.py']),
  },
  {
    name: 'kafka-python-3',
    title: 'kafka-python 3.0.13',
    language: 'Python',
    ...inEnvironment('kafka-python-3', ['kafka_python_3.py', 'kafkapython.py']),
  },
  {
    name: 'aiokafka',
    title: 'aiokafka 0.15.0',
    language: 'Python',
    ...inEnvironment('aiokafka', ['aio.py']),
  },
  {
    name: 'kcat',
    title: 'kcat 1.7.1 (librdkafka 2.0.2)',
    language: 'C',
    files: [LINES, KCAT],
    isAlone: true,
    prepare() {
      requireKcat()
      return [PYTHON, '-B', path.resolve(KCAT)]
    },
  },
]

/** The first file in `sources` is the entry point. */
function inEnvironment(
  name: string,
  sources: readonly string[],
): Pick<ClientProgram, 'files' | 'prepare'> {
  const pins = `${PROGRAMS}/pins/${name}.txt`
  const files = [...sources, 'background.py'].map((source) => `${PROGRAMS}/${source}`)
  return {
    files: [pins, LINES, ...files],
    prepare: () => [pythonOf(name), '-B', path.resolve(files[0]!)],
  }
}

/** Returns the path of a Python interpreter that has the named library installed. */
export function pythonOf(name: string): string {
  // kafka-python 2.0.2 fails to import on Python 3.12 and newer.
  const base = name === 'kafka-python-2' ? PYTHON : undefined
  return pythonWith(`matrix-python-${name}`, `${PROGRAMS}/pins/${name}.txt`, base)
}

/**
 * Returns the path of a Python interpreter with the libraries in the requirements file `pins`.
 * `name` is the name of its environment in the cache.
 */
export function pythonWith(name: string, pins: string, base = 'python3'): string {
  return path.join(environment(name, pins, base), 'bin', 'python')
}

const cacheTags: Record<string, string> = {}

/** Returns a name such as `cpython-315`. Installed libraries work only with that version. */
export function pythonTag(python = 'python3'): string {
  const script = 'import sys; print(sys.implementation.cache_tag)'
  return (cacheTags[python] ??= runProgram(python, ['-c', script]).trim())
}

function environment(name: string, pins: string, base: string): string {
  return fetched(`${name}-${pythonTag(base)}`, [pins], (fresh) => {
    try {
      runProgram(base, ['-m', 'venv', fresh])
    } catch (error) {
      if (!String(error).includes('ensurepip')) throw error
      const advice = "Debian's python3-venv is missing: run scripts/install-packages.sh"
      throw missingPrerequisite(advice, { cause: error })
    }
    // Install wheels only, unless the pins make an exception. The pins list every dependency.
    const options = ['--quiet', '--disable-pip-version-check', '--no-deps', '--only-binary=:all:']
    const pip = ['-m', 'pip', 'install', ...options, '-r', path.resolve(pins)]
    runProgram(path.join(fresh, 'bin', 'python'), pip)
  })
}
