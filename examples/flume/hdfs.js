// Reads HDFS over HTTP (WebHDFS), as the NameNode's own page does.
const url = `http://127.0.0.1:${process.env.HDFS_PAGE_PORT ?? 9870}/webhdfs/v1`

/** The paths of the files below a directory that Flume has closed, in the order of their names. */
export async function closedFiles(directory = '/KafkaFlumeDate') {
  const listing = await ask(directory, 'LISTSTATUS')
  const files = []
  for (const { pathSuffix, type } of listing === undefined ? [] : JSON.parse(listing).FileStatuses.FileStatus) {
    const path = `${directory}/${pathSuffix}`
    if (type === 'DIRECTORY') files.push(...(await closedFiles(path)))
    else if (!path.endsWith('.tmp')) files.push(path)
  }
  return files
}

/** The NameNode redirects this request to a DataNode, which has the bytes. */
export async function linesOf(path) {
  const text = (await ask(path, 'OPEN')) ?? ''
  return text.split('\n').slice(0, -1)
}

async function ask(path, operation) {
  const answer = await fetch(`${url}${encodeURI(path)}?op=${operation}`)
  if (answer.status === 404) return undefined
  if (!answer.ok) throw new Error(`HDFS answers ${answer.status} for ${path}: ${await answer.text()}`)
  return answer.text()
}
