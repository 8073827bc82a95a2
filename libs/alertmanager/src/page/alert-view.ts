/** Shows one alert with all its data, and why people were or were not notified of it. */
import type { Group } from '@tocsin/alertmanager-core';
import type { Explanation, StoryItem } from '@tocsin/api';
import type { WallMs } from '@tocsin/kernel';
import { isResolvedAt, type Alert } from '@tocsin/model';
import type { Status } from '../api-v2/live-alerts.ts';
import { nameOf, severityOf } from './alerts-view.ts';
import { cut, markup, userText, type Markup } from './markup.ts';
import {
  ago,
  alertStates,
  annotationList,
  at,
  labelList,
  linked,
  suppressors,
  type Names,
} from './parts-of-pages.ts';
import { counted, formatSpan } from './words.ts';

interface AlertPage {
  readonly alert: Alert;
  readonly status: Status;
  readonly groups: readonly Group[];
  readonly names: Names;
  readonly explanation: Explanation;
  readonly now: WallMs;
}

const EVERYTHING = 10_000;
const FACT_MAX = 400;

export function alertMain({ alert, status, groups, explanation, names, now }: AlertPage): Markup {
  const { labels, annotations, startsAt, endsAt, updatedAt, generatorUrl, isTimeout } = alert;
  const { fingerprint } = labels;
  const isOver = isResolvedAt(alert, now);
  return markup`<div class="alert detail ${severityOf(labels)}" data-silence>
<div class="row">${isOver ? markup`<span class="state muted">Resolved</span>` : alertStates(status)}<h1><bdi>${cut(nameOf(labels), FACT_MAX)}</bdi></h1>
<span class="actions"><a class="button silence-this" href="../silences/new?alert=${fingerprint}">Silence</a></span></div>
${suppressors(status, names, '../')}${annotationList(annotations, EVERYTHING)}${labelList(labels, undefined)}
<dl class="facts">
<div><dt>Started</dt><dd>${at(startsAt)} (${ago(startsAt, now)})</dd></div>
<div><dt>${isOver ? 'Ended' : 'Ends'}</dt><dd>${at(endsAt)}${isTimeout && !isOver && ' unless it is sent again'}</dd></div>
<div><dt>Last received</dt><dd>${at(updatedAt)} (${ago(updatedAt, now)})</dd></div>
${generatorUrl !== '' && markup`<div><dt>Source</dt><dd>${linked(generatorUrl)}</dd></div>`}
<div><dt>Fingerprint</dt><dd><code>${fingerprint}</code></dd></div>
</dl></div>
<h2 id="why">Why?</h2>
${answerText(explanation)}
<h2>Groups</h2>
${groups.length === 0 ? markup`<p class="empty">No group: nothing will be sent about it.</p>` : markup`<ul class="plain">${groups.map((group) => groupItem(group, now))}</ul>`}
<h2 id="story">What happened</h2>
${explanation.story.length === 0 ? markup`<p class="empty">No events. This replica keeps only its newest ones.</p>` : storyTable(explanation.story)}
<p class="quiet"><a href="../api/v2/tocsin/explain?fingerprint=${fingerprint}">The same as JSON</a></p>`;
}

const answerText = ({ summary: [answer = '', ...more] }: Explanation): Markup =>
  markup`<p><strong>${utcText(answer)}</strong></p>${more.map((sentence) => markup`<p>${utcText(sentence)}</p>`)}`;

/** Explanations contain RFC 3339 times in UTC; the page shows them like all others. */
const utcText = (text: string): Markup =>
  userText(text.replaceAll(/(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.\d+)?Z/g, '$1 $2 UTC'), FACT_MAX);

const groupItem = ({ labels, route, mutedBy, nextFlushAt, alerts }: Group, now: WallMs): Markup =>
  markup`<li>receiver ${userText(route.receiver)}, group <bdi>${cut(labels.toString(), FACT_MAX)}</bdi>
with ${counted(alerts.size, 'alert')}${mutedBy.length > 0 && markup`, muted by ${userText(mutedBy.join(', '))}`};
next flush ${nextFlushAt > now ? `in ${formatSpan(nextFlushAt - now)}` : 'now'}</li>`;

const storyTable = (story: readonly StoryItem[]): Markup =>
  markup`<div class="scroll" tabindex="0" role="region" aria-labelledby="story"><table>
<thead><tr><th scope="col">When</th><th scope="col">What</th></tr></thead>
<tbody>${story
    .toReversed()
    .map(
      ({ at: when, lastAt, text, times }) =>
        markup`<tr><td>${utcText(when)}</td><td>${utcText(text)}${times > 1 && markup` (${times} times, last ${utcText(lastAt)})`}</td></tr>`,
    )}</tbody></table></div>`;
