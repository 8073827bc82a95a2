/** Returns the path of a program from conda-forge, such as `helm`, whether or not it is installed. */
export function condaProgram(name: string): string;
/** Whether the programs are installed. If not, it prints why tests are skipped. */
export function hasCondaPrograms(): boolean;
