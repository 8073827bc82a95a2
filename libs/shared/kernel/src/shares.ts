/**
 * @module kernel/shares
 *
 * Divides something that is limited, such as connections or bytes of memory, among callers.
 *
 * With one limit for everybody, the first caller can take everything. A fixed limit for each caller fails, too: all
 * people behind a proxy look like one caller, and would be refused while most of the capacity is unused.
 *
 * So nobody is limited until the capacity is used up. From then on, the caller who holds most gives up its oldest
 * claim. Some claims cannot be taken back, for example that of a running handler. A caller who holds less than their
 * owner may then exceed the capacity, but all claims together never exceed twice the capacity.
 */

/**
 * Asks the owner of a claim to stop using it. If it returns true, the claim is released. `holdsMore` is false if the
 * owner is the caller who needs the capacity, or holds just as much.
 */
type GiveWay = (holdsMore: boolean) => boolean;

export interface Claim {
  /** Returns false if there is no capacity for `amount` more, or the claim was released. It then stays as it was. */
  grow(amount: number): boolean;
  /** May be called more than once. */
  release(): void;
}

interface Entry {
  amount: number;
  readonly caller: string;
  readonly giveWay: GiveWay;
}

interface Holder {
  amount: number;
  /** The oldest comes first. */
  readonly entries: Set<Entry>;
}

export class Shares {
  readonly capacity: number;
  readonly #holders = new Map<string, Holder>();
  #used = 0;

  constructor(capacity: number) {
    this.capacity = capacity;
  }

  get used(): number {
    return this.#used;
  }

  usedBy(caller: string): number {
    return this.#holders.get(caller)?.amount ?? 0;
  }

  /** Tells whether `amount` is unused, or another caller would still hold more than this one. */
  isEntitled(caller: string, amount: number): boolean {
    const isUnused = this.#used + amount <= this.capacity;
    return isUnused || (this.#largest()?.amount ?? 0) > this.usedBy(caller) + amount;
  }

  /** Returns undefined if there is no capacity for this caller. Other claims may be asked to give way first. */
  take(caller: string, amount: number, giveWay: GiveWay): Claim | undefined {
    const entry = { amount: 0, caller, giveWay };
    if (!this.#add(entry, amount)) return undefined;
    return {
      grow: (more) => this.#holders.get(caller)?.entries.has(entry) === true && this.#add(entry, more),
      release: () => this.#release(entry),
    };
  }

  #add(entry: Entry, amount: number): boolean {
    if (!this.#freeCapacity(entry, amount)) return false;
    let holder = this.#holders.get(entry.caller);
    if (holder === undefined) this.#holders.set(entry.caller, (holder = { amount: 0, entries: new Set() }));
    holder.entries.add(entry);
    holder.amount += amount;
    entry.amount += amount;
    this.#used += amount;
    return true;
  }

  #freeCapacity(asking: Entry, amount: number): boolean {
    while (this.#used + amount > this.capacity) {
      const wanted = this.usedBy(asking.caller) + amount;
      const largest = this.#largest();
      const most = largest?.amount ?? 0;
      const holder = most >= wanted ? largest : this.#holders.get(asking.caller);
      if (!this.#releaseOldest(holder, asking, most > wanted))
        return most > wanted && this.#used + amount <= 2 * this.capacity;
    }
    return true;
  }

  #releaseOldest(holder: Holder | undefined, asking: Entry, holdsMore: boolean): boolean {
    for (const entry of holder?.entries ?? []) {
      // A claim that grows never displaces newer ones of the same caller.
      if (entry === asking) return false;
      if (!entry.giveWay(holdsMore)) continue;
      this.#release(entry);
      return true;
    }
    return false;
  }

  #largest(): Holder | undefined {
    let largest: Holder | undefined;
    for (const holder of this.#holders.values()) if (holder.amount > (largest?.amount ?? 0)) largest = holder;
    return largest;
  }

  #release(entry: Entry): void {
    const holder = this.#holders.get(entry.caller);
    if (holder?.entries.delete(entry) !== true) return;
    holder.amount -= entry.amount;
    this.#used -= entry.amount;
    if (holder.entries.size === 0) this.#holders.delete(entry.caller);
  }
}
