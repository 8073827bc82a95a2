/** The data that pages are rendered from. */
import type {
  AlertmanagerParts,
  ConfigurationStatus,
  TenantAlertmanager,
} from '@tocsin/alertmanager-service';
import type { HttpRequest, HttpResponse } from '@tocsin/kernel';
import type { Page } from './layout.ts';
import type { Pair } from './links.ts';

export interface PageDeps {
  readonly parts: AlertmanagerParts;
  readonly tenantOf: (request: HttpRequest) => TenantAlertmanager;
  readonly tenantNameOf: (request: HttpRequest) => string;
  readonly isReady: () => boolean;
  readonly startedAt: number;
  readonly configurationStatus: (tenant: TenantAlertmanager) => ConfigurationStatus;
  readonly newId: () => string;
}

/** One request for a page. */
export interface Visit {
  readonly request: HttpRequest;
  readonly tenant: TenantAlertmanager;
  readonly now: number;
  readonly root: string;
  /** The fields of a posted form. */
  readonly fields: readonly Pair[];
  readonly breathe: () => Promise<void>;
  readonly show: (page: Page, status?: number) => HttpResponse;
}
export type Visitor = (visit: Visit, argument: string) => Promise<HttpResponse> | HttpResponse;
