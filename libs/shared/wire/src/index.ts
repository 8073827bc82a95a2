export * from './utf8.ts';
export * from './bytes.ts';
export * from './base64.ts';
export * from './http-text.ts';
export * from './hash64.ts';
export * from './hashes.ts';
export * from './ip-address.ts';
export * from './json.ts';
