/** Describes in OpenAPI documents who may call a route. */
import type { RouteAccess } from '../router.ts';
import { rolesWith } from './grants.ts';

export const SECURITY_SCHEMES = {
  token: {
    type: 'http',
    scheme: 'bearer',
    description: 'A token of --security.file, or a JWT of its OpenID provider.',
  },
  password: { type: 'http', scheme: 'basic', description: 'A user of --web.config.file, who is an admin.' },
} as const;

/** Returns fields for the route's operation. Any one entry of `security` is enough. */
export const describeAccess = ({ action, right, scope }: RouteAccess): object => ({
  security:
    right === 'public' ? [] : [...rolesWith(right).map((role) => ({ token: [role] })), { password: [] }],
  'x-right': right,
  'x-label-scope': scope ?? (right === 'public' || right === 'any' ? 'unrelated' : 'refused'),
  ...(action === undefined ? {} : { 'x-audit-action': action }),
});
