/** What `tocsin migrate check` reports about one position in a file. */
export type FindingKind =
  | 'taken'
  | 'default'
  | 'needless'
  | 'differs'
  | 'unsupported'
  | 'unchecked'
  | 'fails'
  | 'broken'
  | 'error'
  | 'empty';

export interface Finding {
  readonly kind: FindingKind;
  readonly file: string;
  /** 0 if it concerns the whole file. */
  readonly line: number;
  /** Key or path in the file, '' for none. */
  readonly key: string;
  readonly message: string;
}

/** These have to be fixed before Tocsin can start. */
export const isBlocking = ({ kind }: Finding): boolean => kind === 'error';
/** Tocsin starts, but it leaves these parts out or cannot evaluate them. */
export const isBroken = ({ kind }: Finding): boolean => kind === 'broken' || kind === 'fails';

export const LABELS: Readonly<Record<FindingKind, string>> = {
  taken: 'taken over',
  default: 'default',
  needless: 'needless',
  differs: 'differs',
  unsupported: 'not supported',
  unchecked: 'not checked',
  fails: 'FAILS',
  broken: 'BROKEN',
  error: 'ERROR',
  empty: 'EMPTY',
};

/** A finding that concerns the whole file or folder. */
export const aboutFile = (kind: FindingKind, file: string, message: string): Finding => ({
  kind,
  file,
  line: 0,
  key: '',
  message,
});
