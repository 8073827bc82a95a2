/**
 * Passes events of the alertmanager to the event recorder. If it is disabled, each call costs one comparison.
 */
import type { InhibitRule } from '@tocsin/alertmanager-config';
import type { DraftedNotification, Group, TenantAlertmanager, VersionInfo } from '@tocsin/alertmanager-core';
import type { Silence } from '@tocsin/contracts';
import type { Alert, Decision } from '@tocsin/model';
import {
  alertCreatedData,
  alertInGroupData,
  inhibitionMutedData,
  notificationData,
  silenceData,
  silenceMutedData,
  type GroupNames,
} from './recorded-events.ts';
import type { EventData, Recorder } from './recorder.ts';

export class Observer {
  readonly #recorder: Recorder;
  readonly #newId: () => string;
  readonly #sha256Hex: (text: string) => string;
  readonly #names = new WeakMap<Group, GroupNames>();

  constructor(recorder: Recorder, newId: () => string, sha256Hex: (text: string) => string) {
    this.#recorder = recorder;
    this.#newId = newId;
    this.#sha256Hex = sha256Hex;
  }

  started({ version, revision, branch, goVersion, buildUser, buildDate }: VersionInfo): void {
    this.#recorder.record('alertmanagerStartupEvent', () => ({
      version: `(version=${version}, branch=${branch}, revision=${revision})`,
      buildContext: `(runtime=${goVersion}, user=${buildUser}, date=${buildDate})`,
    }));
  }

  stopping(): void {
    this.#recorder.record('alertmanagerShutdownEvent', () => ({}));
  }

  /** An alert is new. */
  created(alert: Alert): void {
    if (this.#recorder.isOn) this.#recorder.record('alertCreated', () => alertCreatedData(alert));
  }

  /** An alert joined a group, or was sent again with other times. */
  grouped(alert: Alert, group: Group): void {
    if (this.#recorder.isOn)
      this.#recorder.record('alertGrouped', () => alertInGroupData(alert, group, this.#namesOf(group)));
  }

  /** An alert left its group, after a flush that notified people of its end. */
  resolved(alert: Alert, group: Group): void {
    if (this.#recorder.isOn)
      this.#recorder.record('alertResolved', () => alertInGroupData(alert, group, this.#namesOf(group)));
  }

  notified({ answer: { reason }, firing, pending, resolved }: DraftedNotification): void {
    const { group, isTest, snapshot: alerts } = pending.context;
    if (!this.#recorder.isOn || isTest === true) return;
    const sent = {
      group,
      alerts,
      firing,
      resolved,
      reason,
      receiver: pending.receiver,
      flush: group.flushes,
    };
    this.#recorder.record('notification', () => notificationData({ ...sent, names: this.#namesOf(group) }));
  }

  /** Alertmanager records no event when a silence ends. Here it is an update that contains the end. */
  silenceChanged(silence: Silence, isNew: boolean): void {
    if (this.#recorder.isOn)
      this.#recorder.record(isNew ? 'silenceCreated' : 'silenceUpdated', () => silenceData(silence));
  }

  /** Records that a flush has found an inhibited alert, or one event for each silence of a silenced alert. */
  decided(tenant: TenantAlertmanager, decision: Decision): void {
    if (decision.type !== 'inhibited' && decision.type !== 'silenced') return;
    const { alerts, configuration, log } = tenant;
    const { fingerprint } = decision;
    const labels = alerts.get(fingerprint)?.labels;
    if (labels === undefined) return;
    if (decision.type === 'inhibited') {
      const rule = ruleNamed(configuration.inhibitRules, decision.rule);
      const data = (): EventData => inhibitionMutedData(rule, labels, fingerprint, decision.by);
      return this.#recorder.record('inhibitionMutedAlert', data);
    }
    for (const silence of decision.by.map((id) => log.silences.get(id)))
      this.#recorder.record('silenceMutedAlert', () => silenceMutedData(silence, labels, fingerprint));
  }

  #namesOf(group: Group): GroupNames {
    let names = this.#names.get(group);
    if (names === undefined) {
      names = { groupId: this.#sha256Hex(group.key), groupUuid: this.#newId() };
      this.#names.set(group, names);
    }
    return names;
  }
}

/** A rule without a name is identified by its position, as in `inhibit_rules[3]`. */
function ruleNamed(rules: readonly InhibitRule[], name: string): InhibitRule | undefined {
  const [, index] = /^inhibit_rules\[(\d+)\]$/.exec(name) ?? [];
  return rules.find((rule) => rule.name === name) ?? rules[Number(index)];
}
