/** `GET /api/v1/provisioning/…/export` returns the running configuration in Grafana's export format (tests/conformance/spec/rules.md 1.7). */
import { EXPORTED, exportProvisioning, type ExportedSection } from '@tocsin/alertmanager-config';
import type { TenantAlertmanager } from '@tocsin/alertmanager-core';
import { last } from '@tocsin/http-handlers';
import { AppError, type HttpRequest, type HttpResponse } from '@tocsin/kernel';
import { formatYaml, type ReadDocument } from '@tocsin/settings';
import { flag } from '../http/query.ts';

export const EXPORT_PATH: string = `/api/v1/provisioning/{section:${Object.keys(EXPORTED).join('|')}}/export`;

/** Throws AppError `invalid` for an unknown format. */
export function exportConfiguration(
  section: string,
  request: HttpRequest,
  { configuration, tenant }: TenantAlertmanager,
  readDocument: ReadDocument,
): HttpResponse {
  const wanted = request.headers['accept']?.includes('application/json') === true ? 'json' : 'yaml';
  const format = last(request, 'format') ?? wanted;
  if (format !== 'json' && format !== 'yaml')
    throw AppError.invalid(`format: expected yaml or json, found ${JSON.stringify(format)}`);
  const exported = exportProvisioning(
    section as ExportedSection,
    readDocument(configuration.rendered),
    configuration.templateFiles,
    Number(tenant) || 1,
  );
  return {
    status: 200,
    headers: {
      'Content-Type': format === 'json' ? 'application/json' : 'application/yaml',
      ...(flag(request, 'download', false)
        ? { 'Content-Disposition': `attachment;filename=${section}.${format}` }
        : {}),
    },
    body: format === 'json' ? `${JSON.stringify(exported)}\n` : formatYaml(exported),
  };
}
