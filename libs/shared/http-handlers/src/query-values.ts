/** Reads a parameter that a query may contain several times. */
import type { HttpRequest } from '@tocsin/kernel';

export const last = (request: HttpRequest, name: string): string | undefined =>
  request.query.findLast(([key]) => key === name)?.[1];

export const all = (request: HttpRequest, name: string): string[] =>
  request.query.filter(([key]) => key === name).map(([, value]) => value);
