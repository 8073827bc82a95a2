/** Only the event recorder needs the client of NATS JetStream. */
export { jetStreamPublisher } from '@tocsin/cluster-adapters';
