import { ReceiversMethods } from '@tocsin/contracts';
import { loopback } from '@tocsin/kernel';
import { outboundHttp, outboundMail } from '@tocsin/transport';
import type { CaseNote, ConformanceSet } from '../conformance-set.ts';
import { betterFor } from '../receivers-better.ts';
import { notifyRequestOf, readGoldenCases, receiversFor } from '../receivers-golden.ts';
import { SmtpRecorder } from '../receivers-smtp.ts';

/** The recorded matrix has no mail: by its source Alertmanager tries all of these again. */
const REFUSALS = [421, 450, 451, 452, 535, 550, 551, 552, 553, 554] as const;

export const set: ConformanceSet = {
  area: 'receivers',
  name: 'mail-failures',
  async run(dir) {
    const smtp = new SmtpRecorder();
    await smtp.start();
    const http = outboundHttp();
    const mail = outboundMail();
    const receivers = receiversFor(http, mail);
    const link = loopback(receivers.handlers);
    const golden = readGoldenCases(dir).find(({ integration }) => integration === 'email');
    const notification = golden?.notifications[0];
    if (golden === undefined || notification === undefined) throw new Error('no recorded mail');
    const failed: CaseNote[] = [];
    for (const code of REFUSALS) {
      smtp.refusal = code;
      const test = {
        integration: 'email',
        settingsJson: smtp.here(JSON.stringify(golden.config)),
        notification: notifyRequestOf(golden, notification),
      };
      const { status, reason, error } = await link.call(ReceiversMethods.test, test, { deadlineMs: 10_000 });
      const wanted = betterFor('email', String(code))?.status ?? 'retry';
      if (status !== wanted || reason !== 'other' || !error.includes(`${code} nope`))
        failed.push({ case: `email ${code}`, why: `${status} ${reason} ${error}, expected ${wanted}` });
    }
    await receivers.stop();
    await http.close();
    mail.close();
    await smtp.stop();
    return { passed: REFUSALS.length - failed.length, failed, notCovered: [] };
  },
};
