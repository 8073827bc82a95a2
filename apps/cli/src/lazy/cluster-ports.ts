export { openOutsider } from '@tocsin/cluster-adapters';
