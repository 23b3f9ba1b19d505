// Built as dist/jose.cjs, which is loaded for the first signed token. jose is published as ES
// modules only, which Jest cannot require (docs/decisions/0021).
export { jwtVerify } from 'jose'
