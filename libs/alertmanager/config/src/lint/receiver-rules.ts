/** Lint rules about receivers. */
import type { DocMap } from '@tocsin/settings';
import { itemsAt, mapsIn, textAt, type LintRule } from './lint-rule.ts';

export const receiverRules: Readonly<Record<string, LintRule>> = {
  'integration-in-parts': {
    about:
      'Each dash below `slack_configs` and similar lists begins an integration of its own. With a dash before every setting, the receiver sends several messages, each with only one of the settings.',
    wrong: `global: {slack_api_url: 'https://hooks.slack.com/services/x'}
receivers:
  - name: team
    slack_configs:
      - channel: '#alerts'
      - send_resolved: true
      - title: Alert`,
    right: `global: {slack_api_url: 'https://hooks.slack.com/services/x'}
receivers:
  - name: team
    slack_configs:
      - channel: '#alerts'
        send_resolved: true
        title: Alert`,
    find: ({ document }) =>
      itemsAt(document, 'receivers').flatMap((receiver, nth) =>
        (receiver.kind === 'map' ? receiver.entries : []).flatMap(({ key, value }) => {
          // An empty integration takes all of its settings from the global section.
          const parts =
            value.kind === 'list' ? mapsIn(value.items).filter(({ entries }) => entries.length > 0) : [];
          const stray = parts.find((part) => !part.entries.some((entry) => DESTINATION.test(entry.key)));
          if (parts.length < 2 || stray === undefined || !areDisjoint(parts)) return [];
          return [
            {
              at: stray,
              path: `receivers[${nth}].${key}`,
              message: `these are ${parts.length} integrations, each with settings that the others do not have, so every notification is sent ${parts.length} times. If they belong together, keep only the first dash`,
            },
          ];
        }),
      ),
  },
  'unused-receiver': {
    about:
      'A receiver is only notified if a route leads to it, or if it is the fallback of another receiver.',
    wrong: `route: {receiver: team}
receivers:
  - name: team
  - name: pager
    webhook_configs: [{url: 'http://pager.example'}]`,
    right: `route:
  receiver: team
  routes:
    - matchers: [severity="critical"]
      receiver: pager
receivers:
  - name: team
  - name: pager
    webhook_configs: [{url: 'http://pager.example'}]`,
    find: ({ configuration: { receivers }, document, root, routes }) => {
      const used = new Set([
        ...[root, ...routes].map(({ route }) => route.receiver),
        ...receivers.flatMap(({ fallback }) => fallback ?? []),
      ]);
      const silent = new Set(
        receivers.filter(({ integrations }) => integrations.length === 0).map(({ name }) => name),
      );
      return itemsAt(document, 'receivers').flatMap((node, nth) => {
        const name = textAt(node, 'name');
        if (used.has(name) || silent.has(name)) return [];
        return [
          {
            at: node,
            path: `receivers[${nth}]`,
            message: `no route leads to the receiver ${name}, so it is never notified. Name it in a route, or delete it`,
          },
        ];
      });
    },
  },
};

/** Settings that say where a message goes. An integration without any of them is only a part of one. */
const DESTINATION =
  /url|^to$|channel|key|token|secret|chat|topic|recipient|room|user|address|_id$|project|arn/;

function areDisjoint(parts: readonly DocMap[]): boolean {
  const keys = parts.flatMap(({ entries }) => entries.map(({ key }) => key));
  return new Set(keys).size === keys.length;
}
