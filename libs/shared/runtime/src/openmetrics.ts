/**
 * Converts Prometheus' text format to OpenMetrics 1.0. prom-client supports OpenMetrics, too, but then
 * renames its counters permanently, so that the next scraper that requests the text format gets wrong names.
 */

export const OPENMETRICS_TYPE = 'application/openmetrics-text; version=1.0.0; charset=utf-8';

/** Expects the output of prom-client, where each metric starts with a HELP and a TYPE line. */
export function openMetricsOf(text: string): string {
  const lines: string[] = [];
  let help = '';
  let isCounter = false;
  for (const line of text.split('\n')) {
    if (line === '') continue;
    if (line.startsWith('# HELP ')) help = line.slice('# HELP '.length);
    else if (line.startsWith('# TYPE ')) {
      const [name = '', type = ''] = line.slice('# TYPE '.length).split(' ');
      isCounter = type === 'counter';
      const family = isCounter ? name.replace(/_total$/, '') : name;
      const about = help.slice(name.length + 1).replaceAll('"', '\\"');
      lines.push(`# HELP ${family} ${about}`, `# TYPE ${family} ${type}`);
    } else lines.push(isCounter ? withTotal(line) : withFloats(line));
  }
  return `${lines.join('\n')}\n# EOF\n`;
}

/** In OpenMetrics, samples of counters must end with `_total`, whatever the name of the metric is. */
const withTotal = (sample: string): string =>
  sample.replace(/^[^{ ]+/, (name) => (name.endsWith('_total') ? name : `${name}_total`));

/** In OpenMetrics, bounds are written as floats: `le="5.0"` instead of `le="5"`. */
const withFloats = (sample: string): string =>
  sample.includes('le="') ? sample.replace(/([{,](?:le|quantile)="-?\d+)"/, '$1.0"') : sample;

/** Tells whether a scraper with this Accept header prefers OpenMetrics to the text format. */
export function prefersOpenMetrics(accept: string | undefined): boolean {
  let best = { isOpen: false, quality: 0 };
  for (const range of (accept ?? '').split(',').slice(0, RANGES_MAX)) {
    const [type = '', ...parameters] = range.split(';').map((part) => part.trim().toLowerCase());
    const given = new Map(parameters.map((each) => [nameOf(each), valueOf(each)]));
    const version = given.get('version');
    const isOpen = type === 'application/openmetrics-text' && (version ?? '1.0.0') === '1.0.0';
    const isText = type === 'text/plain' && (version ?? '0.0.4') === '0.0.4';
    const quality = Number(given.get('q') ?? '1');
    if ((isOpen || isText) && quality > best.quality) best = { isOpen, quality };
  }
  return best.isOpen;
}

const RANGES_MAX = 32;
const nameOf = (parameter: string): string => parameter.split('=')[0]?.trim() ?? '';
const valueOf = (parameter: string): string => parameter.slice(parameter.indexOf('=') + 1).trim();
