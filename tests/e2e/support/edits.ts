/** Edits rules and routing through the APIs, as the console and Terraform do. */

export const PROVISIONING = '/api/v1/provisioning';
export const GROUPS = '/prometheus/config/v1/rules/edited';

/** Returns the status and the body, like `202 {}`. */
export async function send(method: string, url: string, body?: object): Promise<string> {
  const answer = await fetch(url, {
    method,
    headers: { 'content-type': 'application/json' },
    ...(body && { body: JSON.stringify(body) }),
  });
  return `${answer.status} ${await answer.text()}`;
}

/** Creates the contact point `name`, and a first route to it for alerts with the label `team=name`. */
export async function addTeam(url: string, name: string, hook: string): Promise<readonly string[]> {
  const point = { uid: name, name, type: 'webhook', settings: { url: hook } };
  const created = await send('POST', `${url}${PROVISIONING}/contact-points`, point);
  const policies = `${url}${PROVISIONING}/policies`;
  const tree = (await (await fetch(policies)).json()) as { routes?: object[] };
  const route = { receiver: name, object_matchers: [['team', '=', name]], group_wait: '1s' };
  return [created, await send('PUT', policies, { ...tree, routes: [route, ...(tree.routes ?? [])] })];
}

/** Creates a group with one rule, whose alerts have the label `team`. */
export const addRule = (url: string, alert: string, expr: string, team: string): Promise<string> =>
  send('POST', url + GROUPS, { name: alert, interval: '2s', rules: [{ alert, expr, labels: { team } }] });
