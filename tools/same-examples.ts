/**
 * Properties are tried on the same examples in every run, so that a change is judged by what it changes.
 * `EXAMPLES=new` takes others, and 1,000 instead of 100 unless a test names their number.
 */
import fc from 'fast-check';

fc.configureGlobal(process.env['EXAMPLES'] === 'new' ? { numRuns: 1_000 } : { seed: 1 });
