/** Settings of every service that people and their programs call. */
export const accessSettings = {
  securityFile: {
    type: 'path',
    flag: 'security.file',
    default: '',
    doc: 'YAML file that says who may do what: an OpenID provider, the identity headers of a proxy, tokens, and roles by tenant and label. What it does not grant is refused. Changes take effect within a second; while the file is invalid, the last valid version stays in use. See docs/guides/access.md.',
  },
} as const;
