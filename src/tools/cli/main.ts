#!/usr/bin/env node
/** The entry point of the `lockmesh` CLI. */

import { CommanderError } from 'commander';
import { createProgram } from './commands.ts';
import { Failure, printFailure } from './failure.ts';
import { exitWhenOutputFails, keepOutputBlocking } from './output.ts';

const args = process.argv.slice(2);

const program = createProgram(args);
if (args[0] === 'run') keepOutputBlocking();
exitWhenOutputFails();
program
  .parseAsync(args, { from: 'user' })
  .catch(fail)
  .then(() => {
    // Force an exit on Windows, where Node cannot cancel a dial to a paused peer and would wait
    // 30 s for it. Also after `run`, because a timer of a preloaded module would keep it running.
    if (process.platform !== 'win32' && args[0] !== 'run') return;
    process.stdout.write('', () => process.stderr.write('', () => process.exit()));
  });

function fail(error: unknown): void {
  // The parser may have failed before it reached `--json`.
  const isJson = args.find((arg) => arg === '--json' || arg === '--') === '--json';
  const flags = isJson ? { json: isJson } : {};
  if (!(error instanceof CommanderError)) printFailure(error, flags);
  else if (error.exitCode === 0) process.exitCode = 0;
  else if (error.code === 'commander.help') process.exitCode = 2;
  else printFailure(new Failure('usage', sentenceOf(error), fixForUsage()), flags);
}

function fixForUsage(): string {
  const hasCommand = program.commands.some((command) => args.includes(command.name()));
  return hasCommand && args[0]?.startsWith('-')
    ? 'Put the command before its flags: npx lockmesh COMMAND FLAGS'
    : 'See: npx lockmesh --help';
}

function sentenceOf({ message }: CommanderError): string {
  return message
    .replace(/^error: (.)/, (_, first: string) => first.toUpperCase())
    .replace(/^(Unknown option '[^=]*)=.*'/s, "$1'") // the value may be a secret
    .replace(/^(Too many arguments.*? got \d+): .*/s, '$1') // so may a stray argument
    .replace(/\n\((Did you mean .*)\)$/, '. $1');
}
