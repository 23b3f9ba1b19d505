// RC2 decryption in CBC mode (RFC 2268). Older versions of keytool encrypted certificates with RC2,
// and OpenSSL no longer enables it by default.

const TABLE = Buffer.from(
  'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2' +
    '179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82' +
    '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626' +
    '6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7' +
    '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec' +
    'c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731' +
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9' +
    '0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
  'hex',
)
const BLOCK_BYTES = 8
const WORDS = 64

/** Decrypts with an effective key length equal to the actual one. The padding is not removed. */
export function decryptRc2(key: Buffer, iv: Buffer, encrypted: Buffer): Buffer {
  const words = expandKey(key)
  const plain = Buffer.alloc(encrypted.length)
  let before = iv
  for (let at = 0; at + BLOCK_BYTES <= encrypted.length; at += BLOCK_BYTES) {
    const block = encrypted.subarray(at, at + BLOCK_BYTES)
    decryptBlock(words, block).forEach((byte, i) => (plain[at + i] = byte ^ before[i]!))
    before = block
  }
  return plain
}

function expandKey(key: Buffer): number[] {
  const bytes = Buffer.alloc(2 * WORDS)
  key.copy(bytes)
  const length = key.length
  for (let i = length; i < 128; i++) {
    bytes[i] = TABLE[(bytes[i - 1]! + bytes[i - length]!) & 0xff]!
  }
  bytes[128 - length] = TABLE[bytes[128 - length]!]!
  for (let i = 127 - length; i >= 0; i--) {
    bytes[i] = TABLE[bytes[i + 1]! ^ bytes[i + length]!]!
  }
  return Array.from({ length: WORDS }, (_, i) => bytes.readUInt16LE(2 * i))
}

const ROTATIONS = [1, 2, 3, 5]
/** A mashing round follows each of these mixing rounds, counted in decryption order. */
const MASHES = [5, 11]

function decryptBlock(key: readonly number[], block: Buffer): Buffer {
  const r = [0, 2, 4, 6].map((at) => block.readUInt16LE(at)) as [number, number, number, number]
  let next = WORDS - 1
  for (let round = 1; round <= 16; round++) {
    for (let i = 3; i >= 0; i--) {
      const rotated = r[i]!
      const by = ROTATIONS[i]!
      const previous = r[(i + 3) % 4]!
      const secondPrevious = r[(i + 2) % 4]!
      const thirdPrevious = r[(i + 1) % 4]!
      const word = ((rotated >>> by) | (rotated << (16 - by))) & 0xffff
      r[i] =
        (word - key[next--]! - (previous & secondPrevious) - (~previous & thirdPrevious)) & 0xffff
    }
    if (!MASHES.includes(round)) continue
    for (let i = 3; i >= 0; i--) r[i] = (r[i]! - key[r[(i + 3) % 4]! & 63]!) & 0xffff
  }
  const plain = Buffer.alloc(BLOCK_BYTES)
  r.forEach((word, i) => plain.writeUInt16LE(word, 2 * i))
  return plain
}
