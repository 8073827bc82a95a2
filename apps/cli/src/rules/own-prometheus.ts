/**
 * Runs a Prometheus without data of its own, because Tocsin cannot evaluate PromQL itself. It reads the series from
 * this process over the remote read protocol, so one Prometheus can serve many tests with different series.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AppError, messageOf, type OutboundHttp } from '@tocsin/kernel';

export interface OwnPrometheus {
  readonly url: string;
  /** Ends the process and deletes its files. */
  stop(): Promise<void>;
}

/** Answers a remote read request. */
export type AnswerRead = (request: Uint8Array) => Uint8Array;

const START_MS = 15_000;
const LOOK_EVERY_MS = 20;
const HOST = '127.0.0.1';
/** How a shell reports that it did not find a program. */
const NOT_FOUND = 127;

/**
 * The shell ends Prometheus and deletes its files as soon as its standard input is closed. The kernel does that even
 * if this process is killed. Then nobody reads the standard error either, so the shell must not write to it. $1 is the
 * folder; the rest is the command.
 */
const SUPERVISOR = `
folder=$1; shift
command -v "$1" >/dev/null || { rm -rf "$folder"; exit ${NOT_FOUND}; }
exec 3<&0
"$@" </dev/null 3<&- &
program=$!
exec 2>/dev/null
{ read -r _ <&3; kill -9 $program; } &
watcher=$!
wait $program
kill $watcher
rm -rf "$folder"`;

/**
 * Undefined if Prometheus is not installed. Rejects with AppError if it does not start. Without `answerRead` it has no
 * series.
 */
export async function startOwnPrometheus(
  program: string,
  http: OutboundHttp,
  answerRead?: AnswerRead,
): Promise<OwnPrometheus | undefined> {
  const reads = answerRead === undefined ? undefined : await serve(answerRead);
  const folder = await mkdtemp(join(tmpdir(), 'tocsin-rules-'));
  const configuration = join(folder, 'prometheus.yml');
  const readUrl = reads === undefined ? [] : [{ url: `http://${HOST}:${portOf(reads)}`, read_recent: true }];
  await writeFile(configuration, JSON.stringify({ remote_read: readUrl }));
  const url = `http://${HOST}:${await freePort()}`;
  const child = spawn(
    'sh',
    [
      '-c',
      SUPERVISOR,
      'sh',
      folder,
      program,
      `--config.file=${configuration}`,
      `--storage.tsdb.path=${join(folder, 'data')}`,
      `--web.listen-address=${url.slice('http://'.length)}`,
      '--log.level=warn',
    ],
    // In a process group of its own, so that Ctrl+C reaches only this process, which then ends the other.
    { stdio: ['pipe', 'ignore', 'pipe'], detached: true },
  );
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => (said = (said + chunk.toString()).slice(-2_000)));
  let isRunning = true;
  const ended = new Promise<number | null>((resolve) => {
    child.once('error', () => resolve(NOT_FOUND));
    child.once('exit', resolve);
  }).finally(() => (isRunning = false));
  const stop = async (): Promise<void> => {
    child.stdin.end();
    await ended;
    reads?.closeAllConnections();
    await new Promise((closed) => (reads === undefined ? closed(undefined) : reads.close(closed)));
  };
  const failure = await Promise.race([untilReady(url, http, () => isRunning), ended]);
  if (failure === undefined) return { url, stop };
  await stop();
  if (failure === NOT_FOUND) return undefined;
  const why = typeof failure === 'string' ? failure : 'it stopped during the start';
  throw new AppError('unavailable', `${program} does not start: ${why}\n${said.trim()}`);
}

/** Resolves to the reason if the server does not get ready. */
async function untilReady(
  url: string,
  http: OutboundHttp,
  isRunning: () => boolean,
): Promise<string | undefined> {
  for (let waited = 0; waited < START_MS && isRunning(); waited += LOOK_EVERY_MS) {
    const answer = await http
      .send({ method: 'GET', url: `${url}/-/ready`, headers: {}, timeoutMs: START_MS, maxBytes: 1_000 })
      .catch(() => undefined);
    if (answer?.status === 200) return undefined;
    await new Promise((resume) => setTimeout(resume, LOOK_EVERY_MS));
  }
  return `it did not answer within ${START_MS / 1000} seconds`;
}

async function serve(answerRead: AnswerRead): Promise<Server> {
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      try {
        const body = answerRead(Buffer.concat(chunks));
        response.setHeader('content-type', 'application/x-protobuf').setHeader('content-encoding', 'snappy');
        response.end(body);
      } catch (cause) {
        response.statusCode = 400;
        response.end(messageOf(cause));
      }
    });
  });
  await new Promise<void>((listening) => server.listen(0, HOST, listening));
  return server;
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

/** A port that was free a moment ago. */
async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((listening) => server.listen(0, HOST, listening));
  const port = portOf(server);
  await new Promise((closed) => server.close(closed));
  return port;
}
