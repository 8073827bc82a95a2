/**
 * Finds the issue of an alert group, creates or updates it, and moves it to the right state
 * (tests/conformance/spec/integrations.md 5.15). Alertmanager and Grafana search for and write different fields, which
 * `IssuePlan` describes.
 */
import { masked, textOf, type HttpAnswer, type OutgoingRequest } from '@tocsin/http-client';
import { goQuote } from '@tocsin/model';
import { answerFields, type AnswerFields } from '../../http/chat-answer.ts';
import type { SendJob } from '../../define-integration.ts';
import { FailedStep, requireSuccess, withErrorContext } from '../../delivery.ts';
import { goJson, type GoJson } from '../../go-json.ts';
import type { Delivery } from '../../integration.ts';

export interface IssuePlan {
  /** Ends with a slash. */
  readonly apiUrl: string;
  readonly searchUrl: string;
  /** What the operator should change if Jira has removed the search at `searchUrl`. */
  readonly searchAdvice: string;
  readonly jql: string;
  readonly toCreate: IssueFields;
  readonly toUpdate: IssueFields;
  /** Names of transitions. If empty, the issue keeps its state. */
  readonly reopenTransition: string;
  readonly resolveTransition: string;
}

type IssueFields = ReadonlyMap<string, GoJson>;

interface Issue {
  readonly key: string;
  readonly isDone: boolean;
}

export async function fileIssue(job: SendJob, plan: IssuePlan): Promise<Delivery> {
  const isFiring = job.notification.status === 'firing';
  const issue = await withErrorContext('failed to look up existing issues', findIssue(job, plan));
  if (issue === undefined) {
    if (!isFiring) return { status: 'delivered', statusCode: 0 };
    const creating = write(job, 'POST', `${plan.apiUrl}issue`, plan.toCreate);
    const { status } = await withErrorContext('failed to create an issue', creating);
    return { status: 'delivered', statusCode: status };
  }
  const url = `${plan.apiUrl}issue/${issue.key}`;
  const updating = write(job, 'PUT', url, plan.toUpdate);
  const { status } = await withErrorContext(`failed to update issue ${issue.key}`, updating);
  const isInPlace = issue.isDone !== isFiring;
  const transition = isInPlace ? '' : isFiring ? plan.reopenTransition : plan.resolveTransition;
  if (transition !== '')
    await withErrorContext(`failed to move issue ${issue.key}`, move(job, url, issue, transition));
  return { status: 'delivered', statusCode: status };
}

interface Called {
  readonly status: number;
  /** Undefined if the answer is not a JSON object. */
  readonly fields: AnswerFields | undefined;
  readonly text: string;
}

async function call(
  { send, context }: SendJob,
  method: OutgoingRequest['method'],
  url: string,
  body?: GoJson,
  /** Returns another body to send if Jira refuses the first one. */
  corrected: (answer: HttpAnswer) => GoJson = () => undefined,
): Promise<Called> {
  const headers = { 'Content-Type': 'application/json', 'Accept-Language': 'en' };
  const sendBody = (json: GoJson): Promise<HttpAnswer> =>
    send({ method, url, headers, body: json === undefined ? undefined : `${goJson(json)}\n` });
  const sending = sendBody(body).then(async (given) => {
    const other = given.status === 400 ? corrected(given) : undefined;
    return requireSuccess(other === undefined ? given : await sendBody(other), context.clock.wall());
  });
  const answer = await withErrorContext('HTTP request to JIRA API', sending);
  return { status: answer.status, fields: answerFields(answer), text: textOf(answer) };
}

/** Without these, there is no issue, or it cannot be found again. */
const NECESSARY: ReadonlySet<string> = new Set(['project', 'issuetype', 'summary', 'labels']);

/**
 * Jira refuses the whole issue if one field is wrong, for example because the project has no such priority. The
 * issue is then written without the fields that the answer names.
 */
const write = (job: SendJob, method: 'POST' | 'PUT', url: string, fields: IssueFields): Promise<Called> =>
  call(job, method, url, { fields }, (answer) => {
    const errors = Object.entries(answerFields(answer)?.['errors'] ?? {});
    const isOptional = (name: string): boolean =>
      fields.has(name) && !NECESSARY.has(name) && fields.get(name) !== job.dedupKey();
    const refused = new Map(errors.filter(([name]) => isOptional(name)));
    for (const [name, why] of refused)
      job.rendering.correct(`${name} was left out: ${masked(String(why), answer.secrets())}`);
    return refused.size === 0
      ? undefined
      : { fields: new Map([...fields].filter(([name]) => !refused.has(name))) };
  });

/** Jira Cloud has removed its old search and answers it with 410. The settings may not show that it is Jira Cloud. */
async function search(job: SendJob, { apiUrl, jql, searchAdvice, searchUrl }: IssuePlan): Promise<Called> {
  const query = { fields: ['status'], jql, maxResults: 2 };
  try {
    return await call(job, 'POST', searchUrl, query);
  } catch (thrown) {
    const newUrl = `${apiUrl.replace(/\/rest\/api\/[^/]+\/$/, '/rest/api/3/')}search/jql`;
    if (!(thrown instanceof FailedStep) || thrown.failure.statusCode !== 410 || newUrl === searchUrl)
      throw thrown;
    job.rendering.correct(`Jira has removed its old search, so the new one was used; ${searchAdvice}`);
    return call(job, 'POST', newUrl, query);
  }
}

async function findIssue(job: SendJob, plan: IssuePlan): Promise<Issue | undefined> {
  const issues = listIn(await search(job, plan), 'issues');
  const [issue] = issues as readonly {
    readonly key: string;
    readonly fields?: { readonly status?: { readonly statusCategory?: { readonly key?: string } } };
  }[];
  if (issue === undefined) return undefined;
  return { key: issue.key, isDone: issue.fields?.status?.statusCategory?.key === 'done' };
}

async function move(job: SendJob, issueUrl: string, { key }: Issue, name: string): Promise<void> {
  const url = `${issueUrl}/transitions`;
  const transitions = listIn(await call(job, 'GET', url), 'transitions') as readonly {
    readonly id: string;
    readonly name: string;
  }[];
  const transition = transitions.find((each) => each.name === name);
  if (transition === undefined) {
    const names = transitions.map((each) => each.name).join(', ');
    throw FailedStep.of('failed', `can't find transition ${name} for issue ${key}, which has ${names}`);
  }
  await call(job, 'POST', url, { transition: { id: transition.id } });
}

/** Retried if the list is missing, because the answer then probably comes from a proxy and not from Jira. */
function listIn({ fields, text }: Called, name: string): readonly unknown[] {
  const list = fields?.[name];
  if (Array.isArray(list)) return list;
  throw FailedStep.of('retry', `the answer has no list of ${name}: ${goQuote(text)}`);
}
