import { expect, it } from 'vitest';
import { stageOfTest } from '../support/processes.ts';
import { blocksOf, blocksUnder, replaced, Terminal } from './page.ts';

const PAGE = `# Title

## Greet

1. Write the greeting:

   ~~~sh
   # This is not a heading.
   cat > greeting <<END
   hello am-1.example.org
   END
   ~~~

~~~yaml
not: a command
~~~

~~~sh
cat greeting
tocsin --version
~~~

### Fail

~~~sh
tocsin no-such-command | cat
echo continued
~~~
`.replaceAll('~~~', '```');

it('runs the shell blocks under a heading, with tocsin and the hosts of the test', async (context) => {
  const stage = stageOfTest(context);
  const page = stage.file('page.md', PAGE);
  const terminal = new Terminal(stage, { 'am-1.example.org': 'localhost' });

  expect(blocksOf(page).map(({ language }) => language)).toEqual(['sh', 'yaml', 'sh', 'sh']);
  expect(await terminal.follow(page, 'Greet')).toMatch(/^hello localhost\ntocsin.* version/);
  await expect(terminal.follow(page, 'Fail')).rejects.toThrow('these commands ended with');
  expect(() => blocksUnder(page, 'Title')).toThrow('has no sh block under the heading "Title"');
});

it('replaces the longest text, and replaces nothing twice', () => {
  expect(replaced('am:9093 am a.', { am: 'a.', 'am:9093': 'am:1', 'a.': '$&' })).toBe('am:1 a. $&');
});
