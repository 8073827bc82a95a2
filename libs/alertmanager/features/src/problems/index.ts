export type { LiveViews } from './live-views.ts';
export type { ProblemFeed, Snapshots } from './problem-feed.ts';
