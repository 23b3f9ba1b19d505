// Carries many TCP connections over one byte stream. Samsa and the relay container run the same
// code, so these functions must be self-contained: see inline-program.ts.
import type * as Net from 'node:net'

/** A frame has a type (1 byte), a connection ID or port (4), a length (4) and a payload. */
export interface Frame {
  readonly type: FrameType
  readonly id: number
  readonly payload: Buffer
}

type FrameType =
  | 'ready'
  | 'listen'
  | 'listening'
  | 'full'
  | 'open'
  | 'data'
  | 'ack'
  | 'end'
  | 'close'
export type SendFrame = (type: FrameType, id: number, payload?: Buffer | string) => void

/** Encodes frames for `write`, and decodes them for `handle`. `receive` throws if one is invalid. */
export function createFrameCodec(
  write: (bytes: Buffer) => unknown,
  handle: (frame: Frame) => void,
) {
  const TYPES = 'ready listen listening full open data ack end close'.split(' ') as FrameType[]
  const HEADER_BYTES = 9
  const MAX_PAYLOAD_BYTES = 64 * 1024
  const buffer = Buffer.alloc(HEADER_BYTES + MAX_PAYLOAD_BYTES)
  let filled = 0
  const send: SendFrame = (type, id, payload = '') => {
    const bytes = typeof payload === 'string' ? Buffer.from(payload) : payload
    const piece = bytes.subarray(0, MAX_PAYLOAD_BYTES)
    const header = Buffer.allocUnsafe(HEADER_BYTES)
    header[0] = TYPES.indexOf(type)
    header.writeUInt32BE(id, 1)
    header.writeUInt32BE(piece.length, 5)
    write(Buffer.concat([header, piece]))
    if (piece.length < bytes.length) send(type, id, bytes.subarray(piece.length))
  }
  const needed = (): number => HEADER_BYTES + (filled < HEADER_BYTES ? 0 : buffer.readUInt32BE(5))
  const receive = (chunk: Buffer): void => {
    for (let at = 0; at < chunk.length;) {
      const copied = chunk.copy(buffer, filled, at, at + needed() - filled)
      at += copied
      filled += copied
      const type = TYPES[buffer[0]!]
      if (type === undefined || needed() > buffer.length) throw new Error('invalid frame')
      if (filled < needed()) continue
      const payload = Buffer.from(buffer.subarray(HEADER_BYTES, filled))
      filled = 0
      handle({ type, id: buffer.readUInt32BE(1), payload })
    }
  }
  return { send, receive }
}

/**
 * Joins sockets to their counterparts at the other end. Each has a window of unacknowledged bytes,
 * so a slow reader neither fills memory nor delays other connections.
 */
export function multiplexer(send: SendFrame) {
  const MAX_CONNECTIONS = 512
  const WINDOW_BYTES = 256 * 1024
  const connections = new Map<number, { socket: Net.Socket; inFlight: number; openEnds: number }>()
  // A connection counts until both ends have closed, which also bounds the frames in transit.
  const closeEnd = (id: number): void => {
    const connection = connections.get(id)
    if (connection !== undefined && --connection.openEnds === 0) connections.delete(id)
  }
  return {
    limit: MAX_CONNECTIONS,
    canAdd: (id: number): boolean => connections.size < MAX_CONNECTIONS && !connections.has(id),
    add(id: number, socket: Net.Socket): void {
      const connection = { socket, inFlight: 0, openEnds: 2 }
      connections.set(id, connection)
      socket.on('data', (chunk: Buffer) => {
        if (connection.openEnds < 2) return
        connection.inFlight += chunk.length
        if (connection.inFlight >= WINDOW_BYTES) socket.pause()
        send('data', id, chunk)
      })
      socket.on('error', () => undefined).on('end', () => send('end', id))
      socket.on('close', () => {
        closeEnd(id)
        send('close', id)
      })
    },
    /** Throws if the other end ignores the window. */
    handle({ type, id, payload }: Frame): void {
      const connection = connections.get(id)
      if (connection === undefined) return
      const { socket } = connection
      if (type === 'data' && socket.writable) {
        // The sender pauses only after the read that has filled its window.
        if (socket.writableLength > 2 * WINDOW_BYTES) throw new Error('window exceeded')
        socket.write(payload, () => send('ack', id, String(payload.length)))
      } else if (type === 'ack') {
        connection.inFlight -= Number(payload.toString())
        if (connection.inFlight < WINDOW_BYTES) socket.resume()
      } else if (type === 'end') {
        socket.end()
      } else if (type === 'close') {
        closeEnd(id)
        socket.resume().destroySoon()
      }
    },
    close(): void {
      for (const { socket } of connections.values()) socket.destroy()
    },
  }
}

/** The program in the relay container. It exits when its standard input ends. */
export function relayMain(
  net: typeof Net,
  createFraming: typeof createFrameCodec,
  createMultiplexer: typeof multiplexer,
): void {
  const { send, receive } = createFraming(
    (bytes) => process.stdout.write(bytes),
    (frame) => (frame.type === 'listen' ? listen(frame.id) : connections.handle(frame)),
  )
  const connections = createMultiplexer(send)
  let id = 0
  const listen = (port: number): void => {
    const server = net.createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      id = (id + 1) >>> 0
      if (!connections.canAdd(id)) {
        socket.destroy()
        return send('full', port)
      }
      send('open', id, String(port))
      connections.add(id, socket)
    })
    server.on('error', ({ message }) => send('listening', port, message))
    server.listen(port, () => send('listening', port))
  }
  process.stdin.on('data', receive).on('end', () => process.exit())
  process.on('SIGTERM', () => process.exit())
  send('ready', 0)
}
