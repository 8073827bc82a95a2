export { useSystemZone } from '@tocsin/runtime';
