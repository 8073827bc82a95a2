/** Reads configurations in tests, because this layer has no YAML reader. */
import { documentOf, type ReadDocument } from '@tocsin/settings';

/** Reads JSON where production reads YAML. */
export const readJsonDocument: ReadDocument = (text) => documentOf(JSON.parse(text));
