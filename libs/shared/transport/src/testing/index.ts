export * from './certificate.ts';
export {
  endServers,
  startRedis,
  startRedisCluster,
  startSecureRedis,
  startSentinels,
  has,
  startNats,
  type RunningServer,
  type Secrets,
} from './servers.ts';
