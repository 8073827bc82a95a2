/** The data source from which rules learn the problems of a story. */
import { contains } from '../guarantee/spans.ts';
import type { Universe } from '../world/universe.ts';
import type { WebServer } from '../world/virtual-http.ts';
import type { Trouble, SourceOutage } from './story.ts';

const SERIES = 100;

/** Answers the queries of the rules, `vector(1)` and the count of its series. */
export function dataSource(
  { world }: Universe,
  troubles: readonly Trouble[],
  sourceOutages: readonly SourceOutage[],
): WebServer {
  const wallStart = world.clock.wall() - world.now;
  return ({ body }) => {
    const outage = sourceOutages.find((each) => contains(each, world.now))?.kind;
    if (outage === 'hangs') return 'hang';
    if (outage === 'refuses') return 'reset';
    const form = new URLSearchParams(body);
    const [query, time] = [form.get('query') ?? '', Number(form.get('time'))];
    const sample = (metric: object, value: number): object => ({ metric, value: [time, String(value)] });
    const samples = (): readonly object[] => {
      if (query === 'vector(1)') return [sample({}, 1)];
      if (outage === 'empty') return [];
      if (!query.startsWith('problem')) return [sample({}, SERIES)];
      return troubles
        .filter(({ group }) => query.includes(`"${group}"`))
        .filter(({ episodes }) => episodes.some((each) => contains(each, time * 1000 - wallStart)))
        .map(({ instance }) => sample({ instance }, 1));
    };
    const data = { resultType: 'vector', result: samples() };
    return { status: 200, body: JSON.stringify({ status: 'success', data }) };
  };
}
