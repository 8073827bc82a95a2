/**
 * @module scheduler-service/sources/reading-sql
 *
 * Refuses SQL that does more than read. A read-only transaction is not enough: in MySQL a statement can end it, and
 * in both databases a SELECT can write files or stop other sessions. This is a list of known ways, and not a sandbox,
 * because a stored function can do anything that its owner may. Only the rights of the user can prevent that.
 *
 * Settings of the server decide whether a backslash escapes a quotation mark. A statement is therefore read in each
 * possible way, and must pass in all of them.
 */
import { AppError, type SqlServer } from '@tocsin/kernel';

export const notReading = (found: string): AppError =>
  AppError.invalid(`expected a query that only reads, found ${found}`);

/** Returns whether the statement is a `CALL`. Throws AppError `invalid`. */
export function requireReadingSql(
  statement: string,
  product: SqlServer['product'],
  areProceduresAllowed = false,
): { readonly isCall: boolean } {
  let isCall = false;
  const procedureRefusal: ProcedureRefusal = (found) => {
    isCall ||= found === 'CALL';
    return areProceduresAllowed
      ? undefined
      : `${found}, which can run any statement; to allow it, set allow_procedures: true for this data source (in a file of Grafana, jsonData.allowProcedures)`;
  };
  const found = statement.includes('\0')
    ? 'a null character'
    : (product === 'MySQL' ? mysqlRefusal : postgresRefusal)(statement, procedureRefusal);
  if (found !== undefined) throw notReading(found);
  return { isCall };
}

/** Judges `CALL`, or a function that runs SQL from a text. */
type ProcedureRefusal = (found: string) => string | undefined;

/** Returns the position after the quoted text that begins at `start`. A doubled mark is two texts in a row. */
function afterQuoted(text: string, start: number, hasEscapes: boolean): number {
  let at = start + 1;
  while (at < text.length && text[at] !== text[start]) at += hasEscapes && text[at] === '\\' ? 2 : 1;
  return at + 1;
}

function after(text: string, end: string, from: number): number {
  const at = text.indexOf(end, from);
  return at < 0 ? text.length : at + end.length;
}

function matchAt(pattern: RegExp, text: string, at: number): string | undefined {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0];
}

/** Two dashes begin a comment only before a space or a control character. */
const MYSQL_LINE_COMMENT = /(?:#|--(?=[\0- \x7f]|$))[^\n]*/y;

/** Returns the statement without comments and quoted texts. `escaping` has the marks in which backslashes escape. */
function mysqlCode(text: string, escaping: string): string {
  let code = '';
  for (let at = 0; at < text.length;) {
    const [start, character] = [at, text.charAt(at)];
    if ('\'"`'.includes(character)) at = afterQuoted(text, at, escaping.includes(character));
    // The server executes comments that begin with an exclamation mark, so they are kept.
    else if (matchAt(/\/\*(?!M?!)/y, text, at) !== undefined) at = after(text, '*/', at + 2);
    else at += matchAt(MYSQL_LINE_COMMENT, text, at)?.length ?? 0;
    code += at === start ? text.charAt(at++) : ' ';
  }
  return code;
}

const firstWord = (code: string): string => /[^\s(]\w{0,30}/.exec(code)?.[0].toUpperCase() ?? 'nothing';

/** The client allows one statement, and the read-only session refuses `WITH … DELETE`. */
function mysqlRefusal(statement: string, procedureRefusal: ProcedureRefusal): string | undefined {
  for (const escaping of statement.includes('\\') ? [`'"`, `'`, ''] : ['']) {
    const code = mysqlCode(statement, escaping);
    if (/\/\*M?!/.test(code)) return 'a comment that the server executes';
    const first = firstWord(code);
    const refusal = first === 'CALL' ? procedureRefusal(first) : undefined;
    if (refusal !== undefined) return refusal;
    if (!['SELECT', 'WITH', 'VALUES', 'TABLE', 'SHOW', 'CALL'].includes(first))
      return `${first}; begin it with SELECT, WITH or SHOW`;
    // No space is needed between a number and INTO.
    const [file] = /INTO\s+(?:OUTFILE|DUMPFILE)\b|LOAD_FILE(?=\s*\()/i.exec(code) ?? [];
    if (file !== undefined) return file.toUpperCase().replace(/\s+/, ' ');
  }
  return undefined;
}

/** These functions run SQL from a text. */
const POSTGRES_RUNNING =
  /^(?:dblink(?:_exec|_connect|_connect_u|_open|_send_query)?|query_to_xml\w*|ts_stat|ts_rewrite)$/;

/** These functions have effects that no rollback undoes, or use files of the server. */
const POSTGRES_REFUSED = new RegExp(
  `^(?:${[
    'lo_(?:import|export|create?|from_bytea|put|unlink|truncate(?:64)?)|lowrite',
    'pg_(?:read_(?:binary_)?file(?:_old)?|file_(?:write|rename|unlink|sync))',
    'pg_(?:terminate_backend|cancel_backend|reload_conf|rotate_logfile|promote|switch_wal)',
    'pg_(?:create_restore_point|backup_start|backup_stop|start_backup|stop_backup|wal_replay_(?:pause|resume))',
    'pg_(?:create|copy|drop)_\\w*replication_slot|pg_replication_slot_advance',
    'pg_replication_origin_(?:create|drop|advance)|pg_logical_(?:emit_message|slot_get_\\w+)',
    'pg_stat_reset\\w*|pg_stat_statements_reset',
  ].join('|')})$`,
);

const POSTGRES_TOKEN =
  /--[^\r\n]*|\/\*|\$(?:[a-z_\x80-\uffff][\w\x80-\uffff]*)?\$|(?:e|u&)?'|(?:u&)?"|[a-z_\x80-\uffff][\w$\x80-\uffff]*/g;
/** A text continues with the same escapes if only a line break and comments are between its parts. */
const POSTGRES_CONTINUED = /(?:[ \t\f\v]*(?:--[^\r\n]*)?[\r\n])+[ \t\f\v]*(?=')|(?=')/y;

/** The cursor of the reader accepts only a single query without `INTO`, so only `CALL` and functions are left to check. */
function postgresRefusal(statement: string, procedureRefusal: ProcedureRefusal): string | undefined {
  // Only ASCII is changed, so that positions stay the same.
  const text = statement.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
  for (const hasEscapes of text.includes('\\') ? [false, true] : [false]) {
    const tokens = new RegExp(POSTGRES_TOKEN);
    let isFirst = true;
    for (let match = tokens.exec(text); match !== null; match = tokens.exec(text)) {
      const [token] = match;
      const last = tokens.lastIndex - 1;
      if (token === 'u&"') return 'a name with Unicode escapes';
      if (token === '/*') tokens.lastIndex = afterNestedComment(text, tokens.lastIndex);
      else if (token.startsWith('--')) continue;
      else if (token.startsWith('$'))
        tokens.lastIndex = after(statement, statement.slice(match.index, last + 1), last + 1);
      else if (token.endsWith("'"))
        tokens.lastIndex = afterPostgresText(text, last, hasEscapes || token === "e'");
      else {
        if (token === '"') tokens.lastIndex = afterQuoted(text, last, false);
        const name = token === '"' ? text.slice(last + 1, tokens.lastIndex - 1) : token;
        if (POSTGRES_REFUSED.test(name)) return `the function ${name}`;
        const isCall = isFirst && token === 'call';
        const refusal =
          isCall || POSTGRES_RUNNING.test(name)
            ? procedureRefusal(isCall ? 'CALL' : `the function ${name}`)
            : undefined;
        if (refusal !== undefined) return refusal;
        isFirst = false;
      }
    }
  }
  return undefined;
}

function afterPostgresText(text: string, start: number, hasEscapes: boolean): number {
  for (let at = start; ;) {
    at = afterQuoted(text, at, hasEscapes);
    const gap = matchAt(POSTGRES_CONTINUED, text, at);
    if (gap === undefined) return at;
    at += gap.length;
  }
}

function afterNestedComment(text: string, from: number): number {
  const marks = /\/\*|\*\//g;
  marks.lastIndex = from;
  for (let depth = 1; depth > 0;) {
    const mark = marks.exec(text)?.[0];
    if (mark === undefined) return text.length;
    depth += mark === '/*' ? 1 : -1;
  }
  return marks.lastIndex;
}
