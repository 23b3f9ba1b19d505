// This module is built as dist/tar.cjs, and loaded only to read an upload to the Docker API or to
// pack Samsa for a new project.
export { packTar, unpackTar } from 'modern-tar'
