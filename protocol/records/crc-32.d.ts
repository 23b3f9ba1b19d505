// The crc-32 package ships types only for CRC-32. Its CRC-32C module has the same functions.
declare module 'crc-32/crc32c.js' {
  const crc32c: typeof import('crc-32')
  export default crc32c
}
