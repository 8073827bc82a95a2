/** The chats and pagers of the people. They read a request as the real services do, and keep the message. */
import type { Universe } from '../world/universe.ts';
import type { WebServer } from '../world/virtual-http.ts';
import { channelOf, nameOf, teamOf, type Message } from './story.ts';

interface Webhook {
  readonly groupLabels: { readonly alertname: string };
  readonly notice?: string;
  readonly alerts: readonly {
    readonly status: string;
    readonly startsAt: string;
    readonly labels: { readonly alertname: string; readonly instance?: string };
  }[];
}

interface SlackMessage {
  readonly channel?: string;
  readonly attachments: readonly [{ readonly text?: string; readonly footer?: string }];
}

interface PagerEvent {
  readonly dedup_key: string;
  readonly event_action: string;
  readonly payload: {
    readonly custom_details: {
      readonly group: string;
      readonly firing: string | null;
      readonly resolved: string | null;
    };
  };
}

type Said = Omit<Message, 'at' | 'answeredAt' | 'by' | 'via' | 'to' | 'channel'>;

/** Adds each message to `messages`. It refuses requests while the sink of the universe does. */
export const inbox =
  ({ processes, sink, trace, world }: Universe, messages: Message[]): WebServer =>
  ({ path, body, from }) => {
    if (sink.mode !== 'works') return { status: 404, body: 'no such channel' };
    const payload = JSON.parse(body) as Webhook | PagerEvent | SlackMessage;
    const all =
      'attachments' in payload
        ? readSlack(payload)
        : ['dedup_key' in payload ? readEvent(payload) : readWebhook(payload)];
    const to = path.slice(1) as Message['to'];
    // Each kind of message contains the external URL of its replica.
    const [, by = ''] = /http:\/\/(am-\w+)/.exec(body) ?? [];
    const via = processes.find(({ address }) => address === from)?.name ?? '';
    for (const said of all) {
      const channel = channelOf(to, said.incident !== undefined);
      messages.push({ at: world.now, answeredAt: world.now, by, via, to, channel, ...said });
      const kind = `${said.incident === undefined ? 'chat' : 'pager'}${said.isEscalation === true ? ', escalation' : ''}${said.isResent ? ', replay' : ''}`;
      trace.add(
        'sink',
        `<== ${by}: ${to} (${kind}): firing [${said.firing.join(' ')}] resolved [${said.resolved.join(' ')}]`,
      );
    }
    return 'attachments' in payload ? { status: 200, body: 'ok' } : { status: 200 };
  };

function readWebhook({ alerts, groupLabels, notice = '' }: Webhook): Said {
  const names = (wanted: string): readonly string[] =>
    alerts
      .filter(({ status }) => status === wanted)
      .map(({ labels }) => nameOf({ group: labels.alertname, instance: labels.instance ?? '' }));
  return {
    incident: undefined,
    group: groupLabels.alertname,
    firing: names('firing'),
    resolved: names('resolved'),
    isEscalation: notice.includes('nobody acknowledged'),
    isResent: notice.includes('is resent'),
    content: JSON.stringify(alerts.map(({ labels, startsAt, status }) => [labels, startsAt, status])),
  };
}

/** A digest says something about several groups. What it says in the channel of other people is not read. */
function readSlack({ attachments: [{ footer = '', text = '' }], channel }: SlackMessage): readonly Said[] {
  const names = (list: string): readonly string[] => list.match(/\b[A-Z]\w+\/\S*/g) ?? [];
  const groupOf = (name: string): string => name.slice(0, name.indexOf('/'));
  const groups = [...new Set([...names(text), ...names(footer)].map(groupOf))];
  return groups
    .filter((group) => teamOf(group) === channel)
    .map((group) => {
      const firing = names(text).filter((name) => groupOf(name) === group);
      const resolved = names(footer).filter((name) => groupOf(name) === group);
      const content = JSON.stringify([firing, resolved]);
      return { incident: undefined, group, firing, resolved, isEscalation: false, isResent: false, content };
    });
}

function readEvent({ dedup_key, event_action, payload: { custom_details: details } }: PagerEvent): Said {
  const names = (text: string | null): readonly string[] => text?.match(/\S+/g) ?? [];
  return {
    incident: dedup_key,
    group: details.group,
    firing: event_action === 'trigger' ? names(details.firing) : [],
    resolved: names(details.resolved),
    isEscalation: false,
    isResent: false,
    content: JSON.stringify(details),
  };
}
