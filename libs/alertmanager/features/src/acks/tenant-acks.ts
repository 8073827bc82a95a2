import { TenantStates, type TenantAlertmanager } from '@tocsin/alertmanager-core';
import type { AckLinks } from './ack-links.ts';
import type { Acks } from './acks.ts';
import type { EpisodeMarks } from './episode-marks.ts';
import type { ExtraFlushes } from './extra-flushes.ts';

export interface TenantAcks {
  readonly acks: Acks;
  readonly episodes: EpisodeMarks;
  readonly extraFlushes: ExtraFlushes;
  readonly links: AckLinks;
}

export const ackStates: TenantStates<TenantAcks> = new TenantStates();
export const acksOf = (tenant: TenantAlertmanager): Acks => ackStates.of(tenant).acks;
