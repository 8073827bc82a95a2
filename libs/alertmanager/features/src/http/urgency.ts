import { urgencyOf } from '@tocsin/alertmanager-core';
import type { Urgency } from '@tocsin/api';

/** The most urgent first. */
const URGENCIES = ['critical', 'warning', 'info'] as const;
const RANKS = ['severe', 'worth', ''] as const;

/** 0 for the most urgent severities. */
export const rankOf = (severity: string): number => RANKS.indexOf(urgencyOf(severity));

/** What a value of the label `severity` means, since teams use different words for it. */
export const urgencyName = (severity: string): Urgency => URGENCIES[rankOf(severity)] ?? 'info';
