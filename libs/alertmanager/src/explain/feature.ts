/** Explains why somebody was or was not notified, and predicts who would be. */
import { getExplanation, getPreview } from '@tocsin/api';
import { withHiddenInhibitors } from '../access/hidden-inhibitors.ts';
import { handle } from '../http/handle.ts';
import { bound, methodOf } from '../http/peers.ts';
import { explainWithPeers } from './explain-with-peers.ts';
import { preview } from './preview.ts';
import type { Feature } from '../feature.ts';

export const explain: Feature = {
  name: 'explain',
  routes: (deps) => [
    handle(getExplanation, (call) => explainWithPeers(deps, call)),
    handle(getPreview, (call) => withHiddenInhibitors(call.request.scope, preview(deps.parts, call))),
  ],
  peerMethods: (_, http) => [bound(methodOf(getExplanation), http)],
};
