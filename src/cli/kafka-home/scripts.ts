// Generates the folder's bin/. Every script calls bin/samsa, which loads this installation.
//
// The .bat stop scripts take no options, and end all of the folder's brokers or ZooKeeper
// replacements without a clean shutdown. connect-*.sh and zookeeper-shell.sh only print an
// alternative and exit with 127, unless the user has put the real scripts there.
import path from 'node:path'
import { LAYOUT_VARIABLE } from '../../config/kafka-layout.ts'
import { TOOLS } from '../kafka-tools/tools.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { SERVER_LOG_VARIABLE } from '../../config/kafka-layout.ts'

export function scriptFiles(context: CommandContext, root: string, layout: '3' | '4') {
  const shipped = (name: string): string => readText(context, path.join(root, 'bin', name))
  const files: Record<string, string> = {
    'bin/package.json': shipped('package.json'),
    'bin/samsa': launcher(path.join(root, 'bin', 'samsa'), layout),
  }
  const add = (name: string, shell: string, ...batch: readonly string[]): void => {
    files[`bin/${name}.sh`] = shell
    files[`bin/windows/${name}.bat`] = ['@echo off', 'setlocal', ...batch, ''].join('\r\n')
  }
  const addTool = (name: string, command: string): void => {
    const shell = `#!/bin/sh\nexec node "$(dirname -- "$0")/samsa" ${command} "$@"\n`
    add(`kafka-${name}`, shell, batchCall(command))
  }
  for (const name of Object.keys(TOOLS)) addTool(name, `kafka ${name}`)
  addTool('storage', 'storage')
  addTool('run-class', '__run-class')
  const start = shipped('kafka-server-start.sh')
  const stop = shipped('kafka-server-stop.sh')
  add('kafka-server-start', start, ...BATCH_LOG, batchCall('start'))
  add('kafka-server-stop', stop, ...batchStop('start'))
  const addMissing = (name: string, lines: readonly string[]): void => {
    const advice = `cat >&2 <<'END'\n${lines.join('\n')}\nEND\nexit 127\n`
    const batch = lines.map(
      (line) => `>&2 echo ${line.replace(/bin\/(\S+)\.sh/, 'bin\\windows\\$1.bat')}`,
    )
    add(name, shellFallback(name) + advice, ...batchFallback(name), ...batch, 'exit /b 127')
  }
  for (const name of CONNECT_SCRIPTS) addMissing(`connect-${name}`, connectAlternative(name))
  if (layout === '4') return files
  addMissing('zookeeper-shell', ZOOKEEPER_SHELL_ALTERNATIVE)
  add('zookeeper-server-start', forZooKeeper(start), batchCall('__zookeeper'))
  add('zookeeper-server-stop', forZooKeeper(stop), ...batchStop('__zookeeper'))
  return files
}

/** Whether a file of `scriptFiles` stands in for a script that Samsa does not implement. */
export function isStandIn(file: string): boolean {
  return /^bin\/(windows\/)?(connect-|zookeeper-shell)/.test(file)
}

/** Marks the scripts that only print advice, so that two of them do not call each other. */
const STAND_IN = 'samsa-stand-in'

/** If this folder is on the PATH, its stand-in must not hide Apache Kafka's script. */
function shellFallback(name: string): string {
  return `#!/bin/sh
IFS=:
for folder in $PATH; do
  script=$folder/${name}.sh
  [ -x "$script" ] && ! grep -q ${STAND_IN} "$script" && exec "$script" "$@"
done
`
}

/** Removes this folder from the PATH, so that two stand-ins do not call each other. */
function batchFallback(name: string): string[] {
  return [
    'set "HERE=%~dp0"',
    'set "HERE=%HERE:~0,-1%"',
    'call set "PATH=%%PATH:%HERE%=%%"',
    `for %%F in (${name}.bat) do set "SCRIPT=%%~$PATH:F"`,
    'if not defined SCRIPT goto advice',
    'if /i "%SCRIPT%"=="%~f0" goto advice',
    'call "%SCRIPT%" %*',
    'exit /b %errorlevel%',
    ':advice',
  ]
}

const CONNECT_SCRIPTS = ['standalone', 'distributed', 'mirror-maker', 'plugin-path']

function connectAlternative(name: string): string[] {
  return [
    'Samsa does not include Kafka Connect, which needs Java. Keep this broker',
    "running, and run the same command in the folder of Apache Kafka's download:",
    `  bin/connect-${name}.sh ...`,
    'Its configuration needs the address of this broker, by default localhost:9092.',
    'See docs/guides/spark-flink-connect.md in the Samsa package.',
  ]
}

const ZOOKEEPER_SHELL_ALTERNATIVE = [
  'A KRaft controller replaces ZooKeeper here, so there is no ZooKeeper shell.',
  'Instead of "ls /brokers/ids":',
  '  bin/kafka-cluster.sh list-endpoints --bootstrap-server localhost:9092',
  'Instead of "ls /brokers/topics":',
  '  bin/kafka-topics.sh --describe --bootstrap-server localhost:9092',
  'Instead of "get /controller":',
  '  bin/kafka-metadata-quorum.sh --bootstrap-server :9092 describe --status',
]

function launcher(target: string, layout: string): string {
  return `#!/usr/bin/env node
const samsa = ${JSON.stringify(target)}
if (!require('fs').existsSync(samsa)) {
  console.error('Samsa is no longer at ' + samsa + '. Correct that path in ' + __filename + '.')
  process.exit(1)
}
process.env.${LAYOUT_VARIABLE} = '${layout}'
require(samsa)
`
}

function forZooKeeper(brokerScript: string): string {
  return brokerScript
    .replaceAll(/^ *# .*\n/gm, '')
    .replaceAll(/(?<=\/samsa"? )start/g, '__zookeeper')
    .replace(/server\.properties[^"]*/, 'zookeeper.properties')
    .replaceAll(/kafkaServer|kafka(?= server)/g, 'zookeeper')
}

const BATCH_LOG = [
  'if not defined LOG_DIR set "LOG_DIR=%~dp0..\\..\\logs"',
  'mkdir "%LOG_DIR%" 2>nul',
  `set "${SERVER_LOG_VARIABLE}=%LOG_DIR%\\server.log"`,
]

function batchCall(command: string): string {
  return `node "%~dp0..\\samsa" ${command} %*\r\nexit /b %errorlevel%`
}

/** Terminates the processes that `batchCall` has started from this folder. */
function batchStop(command: string): string[] {
  const pattern = `[regex]::Escape($env:LAUNCHER) + '. +${command} '`
  return [
    'set "LAUNCHER=%~dp0..\\samsa"',
    'powershell -NoProfile -Command "Get-CimInstance Win32_Process | Where-Object CommandLine ' +
      `-match (${pattern}) | ForEach-Object { Stop-Process -Id $_.ProcessId }"`,
  ]
}
