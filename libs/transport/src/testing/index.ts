export * from './certificate.ts';
export { endServers, startRedis, startRedisCluster, startSecureRedis, startSentinels } from './servers.ts';
