/** Returns how urgent an alert with this `severity` label is. */
export function urgencyOf(severity: string): 'severe' | 'worth' | '' {
  const word = severity.toLowerCase();
  if (/^(critical|page|fatal|emergency|error|sev-?[01]|p[01])$/.test(word)) return 'severe';
  return /^(warning|warn|major|sev-?2|p2)$/.test(word) ? 'worth' : '';
}
