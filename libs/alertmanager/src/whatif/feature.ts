/** Shows what another configuration would do with the alerts that fire. */
import { compareSecrets, postWhatIf } from '@tocsin/api';
import type { Feature } from '../feature.ts';
import { handle } from '../http/handle.ts';
import { comparedSecrets } from './compare-secrets.ts';
import { whatIf } from './whatif.ts';

export const whatif: Feature = {
  name: 'whatif',
  routes: (deps) => [
    handle(postWhatIf, (call) => whatIf(deps, call)),
    handle(compareSecrets, comparedSecrets),
  ],
};
