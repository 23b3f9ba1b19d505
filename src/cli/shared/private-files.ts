// cluster.json, the nodes' properties files and the scripts of a hand-over contain the passwords of
// --set and KAFKA_OPTS, so only their owner may read them.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import type { CommandContext } from './context.ts'

/** Returns a context in which `replaceFile` writes files with mode 0600. Its temporary file is
 * created with that mode before anything is written, and keeps it through the rename. */
export function withPrivateFiles(context: CommandContext): CommandContext {
  const { fs, machine } = context
  const open: FileSystem['open'] = (path, mode) => {
    if (mode === 'create' && path.endsWith('.tmp')) machine.writePrivateFile(path, '')
    return fs.open(path, mode)
  }
  // A proxy, because a spread would lose the methods of a class instance.
  const get = (_: FileSystem, name: keyof FileSystem): unknown =>
    name === 'open' ? open : fs[name]?.bind(fs)
  return { ...context, fs: new Proxy(fs, { get }) }
}
