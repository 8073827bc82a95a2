/** Passes the reports of the core to the features that subscribe to them. */

export type OnFeatureError = (feature: string, error: unknown) => void;

export type Listeners<Reports> = { readonly [Type in keyof Reports]?: (report: Reports[Type]) => void };

export class Subscribers<Reports> {
  readonly #onError: OnFeatureError;
  readonly #byType = new Map<
    PropertyKey,
    readonly { readonly feature: string; readonly listener: (report: never) => void }[]
  >();

  constructor(onError: OnFeatureError) {
    this.#onError = onError;
  }

  add(feature: string, listeners: Listeners<Reports> = {}): void {
    for (const [type, listener] of Object.entries(listeners) as [string, (report: never) => void][])
      this.#byType.set(type, [...(this.#byType.get(type) ?? []), { feature, listener }]);
  }

  /** Calls the listeners in the order in which they were added. Never throws. */
  readonly report = <Type extends keyof Reports>(type: Type, report: Reports[Type]): void => {
    const listeners = this.#byType.get(type);
    if (listeners === undefined) return;
    for (const { feature, listener } of listeners) {
      try {
        listener(report as never);
      } catch (error) {
        this.#onError(feature, error);
      }
    }
  };
}
