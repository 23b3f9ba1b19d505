// A browser replacement for the part of node:crypto that a broker without authentication needs.

export function randomBytes(length: number): Buffer {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(length)))
}
