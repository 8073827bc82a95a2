export type { BackendList } from './backends/cluster.ts';
export { startConsoleService } from './console-service.ts';
