/**
 * @module doctor/cells
 *
 * Each cell is a cluster of its own, so most checks look at one cell at a time. Otherwise two cells would look like a
 * split cluster whose parts have different alerts. The functions here divide the observations, and compare the cells.
 */
import type { CellReport } from '@tocsin/api';
import { compareUtf8 } from '@tocsin/wire';
import type { ObservedReplica, Observations } from './report.ts';
import { unique } from './scene.ts';

type Replicas = readonly ObservedReplica[];

/** A replica that has no cell yet belongs to that of its peers, as while cells are being turned on. */
export function replicasByCell(replicas: Replicas): ReadonlyMap<string, Replicas> {
  const cellOf = ({ cell, name }: ObservedReplica): string =>
    (cell ?? replicas.find((each) => each.cell && each.members.some((member) => member.name === name))?.cell)
      ?.name ?? '';
  const names = unique(replicas.map(cellOf)).toSorted(compareUtf8);
  return new Map(names.map((name) => [name, replicas.filter((each) => cellOf(each) === name)]));
}

/** Returns the observations unchanged unless they are of several cells. */
export function observationsByCell(all: Observations): readonly Observations[] {
  const cells = [...replicasByCell(all.replicas)];
  if (cells.length < 2) return [all];
  return cells.map(([name, replicas]) => {
    const own = all.ownByCell?.[name];
    return { ...all, replicas, ...(own && { own }) };
  });
}

const reportsOf = (replicas: Replicas): readonly (CellReport & { readonly replica: string })[] =>
  replicas.flatMap(({ cell, name }) => (cell === undefined ? [] : { replica: name, ...cell }));

export function mergedCells(replicas: Replicas): readonly string[] {
  const cells = new Map(reportsOf(replicas).map(({ name, replica }) => [replica, name]));
  const pairs = replicas.flatMap(({ cell, members }) =>
    members.flatMap(({ name }) => {
      const other = cells.get(name);
      return cell && other !== undefined && other !== cell.name
        ? [[cell.name, other].toSorted(compareUtf8)]
        : [];
    }),
  );
  return unique(pairs.map((pair) => `replicas of ${pair.join(' and ')} are members of one cluster`));
}

/** Returns the cells that the replicas know, but from which no report came. */
export function unaskedCells(replicas: Replicas): readonly string[] {
  const reports = reportsOf(replicas);
  const known = unique(reports.flatMap(({ others }) => others.map(({ name }) => name)));
  return known.filter((cell) => !reports.some(({ name }) => name === cell));
}
