// The scripts that users run must work with macOS's bash 3.2 and BSD tools. This test reads them and
// rejects known bash 4 syntax and GNU-only options; it does not run them.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { listFiles, root } from '../support/source-tree.ts'

/** Matches a command with one of the given options among its arguments. */
function option(command: string, options: string): RegExp {
  return new RegExp(`(?<![\\w./-])(${command})( [^|;&]*)? (${options})`)
}

/** The problem, its pattern, and an example that the pattern must match. */
const RULES: [string, RegExp, string][] = [
  ['bash 4 attribute', /\b(declare|local|typeset) +-\w*[Aglnu]/, 'declare -A running=()'],
  ['bash 4 builtin', /\b(mapfile|readarray|coproc)\b|\bwait -[nfp]/, 'mapfile -t lines'],
  ['bash 4 shell option', /\b(globstar|lastpipe|inherit_errexit)\b/, 'shopt -s globstar'],
  ['bash 4 variable', /\$\{?(BASHPID|EPOCH\w+|SRANDOM)\b/, 'echo $EPOCHSECONDS'],
  ['bash 4 expansion', /\$\{\w+(\[[^\]]*\])?([,^]|@[A-Za-z]\})/, 'echo "${1^}"'],
  ['negative index or length', /\$\{\w+(\[-\d|:\d*:-\d)/, 'echo "${pids[-1]}"'],
  ['bash 4 operator', /&>>|\|&|;;?&|\[ -v |(?<!\$)\{\w+\}[<>]/, 'make |& tee log'],
  ['bash 4 range', /\{\w+\.\.\w+\.\.\d+\}|\{0\d+\.\./, 'echo {0..10..2}'],
  ['bash 4 option of read', option('read', '-\\w*[iN]\\b|-t \\d*\\.'), 'read -t 0.5 line'],
  ['GNU sed option', option('sed', '-[nE]*[irsz]'), 'sed -i s/a/b/ file'],
  ['GNU regular expression', /\b(sed|grep) [^|]*\\[sSwWb+?|]/, String.raw`sed -n "s/\s//p"`],
  ['GNU grep option', option('grep', '-\\w*P'), 'grep -oP x'],
  ['GNU find option', option('find', '-f?printf|-regextype|-executable'), 'find . -printf %h'],
  ['paste without a file', /\bpaste( -s?d ?\S| -s)+ *($|[|;)])/, 'seq 3 | paste -sd ,'],
  ['GNU sort option', option('sort', '-\\w*V'), 'sort -V'],
  ['GNU date or stat option', /\b(date -d|stat -c)|\bdate .*%N/, 'date -d yesterday'],
  ['GNU head option', option('head', '-[nc] ?-\\d'), 'head -n -1'],
  ['GNU file option', option('readlink|cp|mv|ln', '-\\w*[eT]\\b'), 'mv -T a b'],
  [
    'GNU long option',
    option('cat|cp|cut|date|find|head|ls|mkdir|mktemp|mv|rm|sed|sort|tail|tr|wc|xargs', '--\\w'),
    'mktemp --directory',
  ],
  [
    'command that macOS lacks',
    /(^|[|;&(]|\b(do|then)) *(timeout|tac|nproc|realpath|readlink -f|flock|setsid|shuf|\w+[15]sum|sha256sum) /,
    'timeout 5 node x.js',
  ],
  ['Linux-only path', /\/(proc|sys)\//, 'cat /proc/cpuinfo'],
]

const scripts = listFiles()
  .filter((name) => /^(bin|examples)\/.*\.sh$/.test(name))
  .map((name) => ({ name, text: readFileSync(path.join(root, name), 'utf8') }))

function problemsIn(text: string): string[] {
  // With `set -u`, bash before 4.4 treats an empty array as an unset variable.
  const emptyArrays = [...text.matchAll(/\b(\w+)=\(\)/g)].map((match) => match[1]!)
  return text.split('\n').flatMap((line, i) => {
    const code = line.replace(/(^|\s)#.*/, '')
    const problems = RULES.filter(([, pattern]) => pattern.test(code)).map(([problem]) => problem)
    if (emptyArrays.some((array) => new RegExp(`(?<!\\+)"\\$\\{${array}\\[@\\]\\}"`).test(code))) {
      problems.push('possibly empty array: write ${a[@]+"${a[@]}"}')
    }
    return problems.map((problem) => `${i + 1}: ${problem}`)
  })
}

test('the examples and bin/*.sh use no bash 4 syntax and no GNU-only options', () => {
  expect(scripts.map(({ name }) => name)).toContain('examples/lib/demo.sh')
  const problems = scripts.flatMap(({ name, text }) =>
    problemsIn(text).map((problem) => `${name}:${problem}`),
  )
  expect(problems).toEqual([])
})

test('a script that suggests apt also suggests Homebrew', () => {
  const aptOnly = scripts.filter(
    ({ text }) => text.split('apt-get install').length > text.split('brew install').length,
  )
  expect(aptOnly.map(({ name }) => name)).toEqual([])
})

test.each(RULES)('the check reports: %s', (problem, _, example) => {
  expect(problemsIn(example)).toEqual([`1: ${problem}`])
})

test('the check reports an array that may be empty, unless its expansion is guarded', () => {
  expect(problemsIn('a=()\nrun "${a[@]}"')).toHaveLength(1)
  expect(problemsIn('a=()\nrun ${a[@]+"${a[@]}"}')).toEqual([])
})
