export { startConsoleService } from './console-service.ts';
