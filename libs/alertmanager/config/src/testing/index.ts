export { routeOf } from './route-of.ts';
