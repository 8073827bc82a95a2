/** Remembers which schedulers have sent alerts over gRPC. */
import { setNewest, type WallMs } from '@tocsin/kernel';

const KEPT_MS = 3_600_000;
const SCHEDULERS_MAX = 100;

export class SeenSchedulers {
  /** The scheduler that has been silent longest comes first. */
  readonly #lastAt = new Map<string, WallMs>();

  add(name: string, now: WallMs): void {
    setNewest(this.#lastAt, name, now, SCHEDULERS_MAX);
  }

  /** Returns those of the last hour. */
  list(now: WallMs): readonly { readonly name: string; readonly lastAlertAt: WallMs }[] {
    return [...this.#lastAt]
      .filter(([, at]) => now - at < KEPT_MS)
      .map(([name, lastAlertAt]) => ({ name, lastAlertAt }));
  }
}
