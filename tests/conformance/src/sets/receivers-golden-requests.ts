import { ReceiversMethods, type ReceiverData } from '@tocsin/contracts';
import { loopback, type RpcLink } from '@tocsin/kernel';
import { settingsHash } from '@tocsin/receivers';
import { outboundHttp, outboundMail } from '@tocsin/transport';
import type { CaseNote, ConformanceSet } from '../conformance-set.ts';
import {
  notifyRequestOf,
  readGoldenCases,
  receiversFor,
  type GoldenCase,
  type GoldenRequest,
} from '../receivers-golden.ts';
import { Recorder, type Recorded } from '../receivers-recorder.ts';
import { compareMails, SmtpRecorder, type GoldenMail } from '../receivers-smtp.ts';

const RECORDED_HOST = '127.0.0.1:48081';
/** Fails though all answers are good: the issue has no transition of the configured name. */
const NO_TRANSITION = 'jira-06 all resolved';
/** Alertmanager reads the rendered title as YAML and sends a list. Ours keeps the data of alerts as text. */
const KEPT_AS_TEXT: readonly (readonly [theirs: string, ours: string])[] = [
  ['"title":["FIRING:2"]', '"title":"[FIRING:2] HighLatency (webhook-04 api critical)"'],
  ['"title":["RESOLVED"]', '"title":"[RESOLVED] HighLatency (webhook-04 api critical)"'],
];

export const set: ConformanceSet = {
  area: 'receivers',
  name: 'golden-requests',
  async run(dir) {
    const recorder = new Recorder();
    await recorder.start();
    const smtp = new SmtpRecorder();
    await smtp.start();
    const http = outboundHttp();
    const mail = outboundMail();
    const receivers = receiversFor(recorder.inFrontOf(http), mail);
    const link = loopback(receivers.handlers);
    const { integrations } = await link.call(ReceiversMethods.describe, {}, { deadlineMs: 1000 });
    const failed: CaseNote[] = [];
    const notCovered: CaseNote[] = [];
    let passed = 0;
    for (const golden of readGoldenCases(dir)) {
      if (!integrations.includes(golden.integration)) {
        notCovered.push({ case: golden.id, why: `integration ${golden.integration} is not built yet` });
        continue;
      }
      const why = await (golden.integration === 'email'
        ? mailDifferences(golden, link, smtp)
        : differences(golden, link, recorder));
      if (why.length === 0) passed++;
      else failed.push({ case: golden.id, why: why.join('; ') });
    }
    await receivers.stop();
    await http.close();
    mail.close();
    await smtp.stop();
    await recorder.stop();
    return { passed, failed, notCovered };
  },
};

async function differences(
  golden: GoldenCase,
  link: RpcLink,
  recorder: Recorder,
): Promise<readonly string[]> {
  const here = (text: string): string => text.replaceAll(RECORDED_HOST, recorder.host);
  const why: string[] = [];
  let receiverData: ReceiverData = new Map();
  const { integration } = golden;
  const settingsJson = here(JSON.stringify(golden.config));
  const configurationHash = settingsHash(integration, settingsJson);
  const configuration = { integration, configurationHash, settingsJson };
  await link.call(ReceiversMethods.configure, configuration, { deadlineMs: 10_000 });
  for (const notification of golden.notifications) {
    recorder.requests.length = 0;
    recorder.replies = notification.requests.map(({ response }) => ({
      status: response.status,
      headers: { 'Content-Type': response.contentType, ...response.headers },
      body: response.body,
    }));
    const request = { ...notifyRequestOf(golden, notification), configurationHash, receiverData };
    const outcome = await link.call(ReceiversMethods.notify, request, { deadlineMs: 10_000 });
    receiverData = outcome.receiverData;
    const last = notification.requests.at(-1)?.response.status ?? 0;
    const isDelivered = last >= 200 && last < 300 && `${golden.id} ${notification.phase}` !== NO_TRANSITION;
    const expected = isDelivered ? 'delivered' : 'failed';
    if (outcome.status !== expected)
      why.push(`${notification.phase}: outcome ${outcome.status} ${outcome.error}`);
    if (recorder.requests.length !== notification.requests.length) {
      why.push(
        `${notification.phase}: ${recorder.requests.length} requests, expected ${notification.requests.length}`,
      );
    }
    for (const [index, wanted] of notification.requests.entries()) {
      const got = recorder.requests[index];
      if (got !== undefined)
        why.push(...compare(wanted, got, here).map((text) => `${notification.phase} #${index}: ${text}`));
    }
  }
  return why;
}

async function mailDifferences(
  golden: GoldenCase,
  link: RpcLink,
  smtp: SmtpRecorder,
): Promise<readonly string[]> {
  const why: string[] = [];
  for (const notification of golden.notifications) {
    smtp.mails.length = 0;
    const test = {
      integration: golden.integration,
      settingsJson: smtp.here(JSON.stringify(golden.config)),
      notification: notifyRequestOf(golden, notification),
    };
    const outcome = await link.call(ReceiversMethods.test, test, { deadlineMs: 10_000 });
    const wanted = notification.requests as readonly unknown[] as readonly GoldenMail[];
    if (outcome.status !== 'delivered') why.push(`outcome ${outcome.status} ${outcome.error}`);
    if (smtp.mails.length !== wanted.length)
      why.push(`${smtp.mails.length} mails, expected ${wanted.length}`);
    for (const [index, mail] of smtp.mails.entries()) {
      const expected = wanted[index];
      if (expected !== undefined) why.push(...compareMails(expected, mail));
    }
  }
  return why;
}

function compare(wanted: GoldenRequest, got: Recorded, here: (text: string) => string): readonly string[] {
  const why: string[] = [];
  if (got.method !== wanted.method) why.push(`method ${got.method}, expected ${wanted.method}`);
  if (got.url !== here(wanted.url)) why.push(`url ${got.url}, expected ${wanted.url}`);
  for (const [name, value] of wanted.headers) {
    const values = got.headers.filter(([other]) => other === name.toLowerCase()).map(([, each]) => each);
    const expected = here(value);
    const isRight =
      // Both differ with the release: 0.34 has routeLabels in the body.
      name === 'Content-Length' ||
      // Go's own client offers it; ours takes no compressed answers, and so does not.
      name === 'Accept-Encoding' ||
      // Signatures differ with the time; libs/shared/http-client/src/aws/signature.test.ts has a recorded one.
      name.startsWith('Amz-Sdk-') ||
      name === 'X-Amz-Date' ||
      (value.startsWith('AWS4-') && values[0]?.startsWith(value.slice(0, value.indexOf(',')))) ||
      (name === 'User-Agent' ? values[0]?.startsWith('Alertmanager/') : values.includes(expected));
    if (isRight !== true) why.push(`header ${name}: ${values.join(' | ')}, expected ${expected}`);
  }
  const body = KEPT_AS_TEXT.reduce(
    (text, [theirs, ours]) => text.replace(theirs, ours),
    withRouteLabels(here(wanted.body ?? '')),
  );
  if (got.body !== body) why.push(`body ${got.body}, expected ${body}`);
  return why;
}

// What 0.34 adds to the recorded bodies of 0.33.1.
const withRouteLabels = (body: string): string =>
  body.replace(',"externalURL":', ',"routeLabels":{},"externalURL":');
