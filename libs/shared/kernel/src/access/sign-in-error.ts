/** After a failed sign-in, the browser is sent to the first page with one of these as `sign-in-error`. */
export type SignInError = 'not-https' | 'unreachable' | 'expired' | 'refused';
