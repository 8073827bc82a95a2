/** Holds back notifications until the replica knows what its peers know. */
export class ReadinessGate {
  readonly opened: Promise<void>;
  isOpen = false;
  #release = (): void => undefined;

  constructor() {
    this.opened = new Promise((resolve) => (this.#release = resolve));
  }

  open(): void {
    this.isOpen = true;
    this.#release();
  }
}
