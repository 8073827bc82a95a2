/** The entry file of the password thread, like those of the apps, for tests that bundle it. */
import { runPasswordThread } from '../web/password-thread.ts';

runPasswordThread();
