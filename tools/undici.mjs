// What libs/shared/transport has of undici, for the bundles. Its index.js loads fetch, WebSockets, caches and mocks
// too: two thirds of what every program would read at its start.
export { default as Agent } from 'undici/lib/dispatcher/agent.js';
