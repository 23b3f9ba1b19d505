// Builds the portable wheel, and from it the platform wheel, which also carries Node.
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { type Build, CODE_CACHE, copyNode, runTool } from './build.ts'

const WHEEL_TOOL = 'wheel==0.48.0'

/** Returns the paths of the wheels. */
export function buildWheels(build: Build): string[] {
  const { node, out, work } = build
  const isWindows = process.platform === 'win32'
  const environment = path.join(work, 'venv')
  runTool(build, isWindows ? 'python' : 'python3', '-m', 'venv', environment)
  const python = path.join(environment, isWindows ? 'Scripts' : 'bin', 'python')
  const pip = [python, '-m', 'pip', '--quiet', '--disable-pip-version-check'] as const
  runTool(build, ...pip, 'wheel', '--no-deps', '-w', out, path.join(build.root, 'sdks', 'python'))
  const name = `samsa_kafka-${build.version}`
  const portable = path.join(out, `${name}-py3-none-any.whl`)
  if (node === undefined) return [portable]

  runTool(build, ...pip, 'install', WHEEL_TOOL)
  runTool(build, python, '-m', 'wheel', 'unpack', '--dest', work, portable)
  const unpacked = path.join(work, name)
  copyNode(node, path.join(unpacked, 'samsa_kafka', '_node'))
  if (build.codeCache !== undefined) {
    const target = path.join(unpacked, 'samsa_kafka', '_runtime', CODE_CACHE)
    cpSync(build.codeCache, target, { recursive: true })
  }
  // `wheel pack` takes the file name from this tag, and rewrites the list of checksums.
  const tag = `py3-none-${node.wheelTag}`
  const metadata = path.join(unpacked, `${name}.dist-info`, 'WHEEL')
  const lines = readFileSync(metadata, 'utf8')
    .replace(/^Tag: .*$/m, `Tag: ${tag}`)
    .replace(/^Root-Is-Purelib: .*$/m, 'Root-Is-Purelib: false')
  writeFileSync(metadata, lines)
  runTool(build, python, '-m', 'wheel', 'pack', '--dest-dir', out, unpacked)
  return [portable, path.join(out, `${name}-${tag}.whl`)]
}
