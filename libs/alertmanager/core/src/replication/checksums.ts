/** Checksums for ranges of fingerprints, with which replicas find out where their alerts differ. */
import { ALERT_RANGES } from '@tocsin/cluster-core';
import type { Fingerprint, Tenant } from '@tocsin/model';

/** The first 28 bits of the fingerprint: enough for a checksum, and small enough to keep for each alert. */
export const markOf = (fingerprint: Fingerprint): number => Number.parseInt(fingerprint.slice(0, 7), 16);

/** The first byte of the fingerprint. */
export const rangeOf = (mark: number): number => mark >>> 20;

export class Checksums {
  readonly sums: number[] = Array.from({ length: ALERT_RANGES }, () => 0);

  /** `factor` depends on the tenant, since two tenants may have the same alert. */
  add(mark: number, factor: number): void {
    const range = rangeOf(mark);
    this.sums[range] = ((this.sums[range] ?? 0) + Math.imul(mark | 1, factor)) >>> 0;
  }
}

/** The factor is odd, so that no alert contributes 0. */
export function factorOf(tenant: Tenant): number {
  let factor = 1;
  for (let index = 0; index < tenant.length; index++)
    factor = Math.imul(factor, 0x0100_0193) ^ (tenant.charCodeAt(index) << 1);
  return factor;
}

export function differingRanges(own: readonly number[], theirs: readonly number[]): readonly number[] {
  const ranges: number[] = [];
  for (const [range, sum] of own.entries()) if (sum !== theirs[range]) ranges.push(range);
  return ranges;
}
