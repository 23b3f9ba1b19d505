// Reads HDFS over HTTP (WebHDFS), as the NameNode's web UI does.
const url = `http://127.0.0.1:${process.env.HDFS_PAGE_PORT ?? 9870}/webhdfs/v1`

/** Returns the paths of all files under `directory` that Flume has closed, sorted by name. */
export async function closedFiles(directory = '/KafkaFlumeDate') {
  const listing = await callWebHdfs(directory, 'LISTSTATUS')
  const files = []
  for (const { pathSuffix, type } of listing === undefined ? [] : JSON.parse(listing).FileStatuses.FileStatus) {
    const path = `${directory}/${pathSuffix}`
    if (type === 'DIRECTORY') files.push(...(await closedFiles(path)))
    else if (!path.endsWith('.tmp')) files.push(path)
  }
  return files
}

/** Returns the lines of a file. The NameNode redirects the request to a DataNode, which stores the contents. */
export async function linesOf(path) {
  const text = (await callWebHdfs(path, 'OPEN')) ?? ''
  return text.split('\n').slice(0, -1)
}

async function callWebHdfs(path, operation) {
  const response = await fetch(`${url}${encodeURI(path)}?op=${operation}`)
  if (response.status === 404) return undefined
  if (!response.ok) throw new Error(`HDFS responded with ${response.status} for ${path}: ${await response.text()}`)
  return response.text()
}
