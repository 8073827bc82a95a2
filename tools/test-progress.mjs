// A reporter for Vitest that writes its progress to descriptor 3, where tools/test.mjs reads it.
import { writeSync } from 'node:fs';

export default class Progress {
  #total = 0;
  #done = 0;

  onTestRunStart(files) {
    this.#total = files.length;
  }

  onTestModuleEnd() {
    this.#done += 1;
    writeSync(3, `${this.#done} of ${this.#total} files\n`);
  }
}
