/** The commands and their flags. docs/operating.md shows them at work. */

import { randomBytes } from 'node:crypto';
import { Command, InvalidArgumentError } from 'commander';
import { type OutputFlags, print, printAnswer } from './output.ts';

const exitCodes = `
Exit codes: 0 yes, 1 no, 2 invalid call, 3 no answer.
For the flags of a command: npx lockmesh COMMAND --help`;

export function createProgram(): Command {
  const program = new Command('lockmesh')
    .description('Shows the locks and voters of a running mesh.')
    .addHelpText('after', exitCodes)
    .configureOutput({ outputError: () => {} }) // main.ts prints errors
    .exitOverride();
  addDemo(program);
  addCommand(program, 'keygen', 'print a new secret for a mesh').action(keygen);
  addTrace(program);
  return program;
}

function addCommand(program: Command, usage: string, description: string): Command {
  return program.command(usage).description(description).option('--json', 'print JSON');
}

function addDemo(program: Command): void {
  addCommand(program, 'demo', 'run three peers on this machine, and show takeovers on a page')
    .option('--once', 'run at full speed without the page, and end')
    .option('--verbose', 'show what the peers log')
    .action(async (flags) => (await import('./demo/demo.ts')).demo(flags));
  // The demo starts this program again for each of its processes.
  if (process.send === undefined) return;
  program
    .command('demo-worker', { hidden: true })
    .action(async () => (await import('./demo/worker.ts')).runWorker());
  program
    .command('demo-register', { hidden: true })
    .action(async () => (await import('./demo/register.ts')).runRegister());
}

function addTrace(program: Command): void {
  addCommand(program, 'trace', 'check or draw recorded traces, or check histories')
    .argument('<files...>', 'one file of each peer, or - for the standard input')
    .optionsGroup('For traces:')
    .option('--html <file>', 'draw a page for a browser')
    .option('--out <file>', 'write all events in one order, with vector clocks and causes')
    .option('--shiviz <file>', 'deprecated: write a log for ShiViz')
    .option('--mermaid <file>', 'deprecated: write a Mermaid diagram')
    .option('--check', 'check the guarantees, even if a file is written')
    .option('--skew <ms>', 'how far wall clocks may differ (100; 0 if simulated)', wholeNumber(0))
    .option('--without <list>', 'skip guarantees: exclusion,tokens')
    .optionsGroup('For histories:')
    .option('--model <model>', 'exclusive, fenced, shared, shared-fenced, semaphore:N or tokens')
    .option('--strict', 'busy and timeout need a conflicting holder')
    .option('--budget <count>', 'how many configurations to search (2000000)', wholeNumber(0))
    .action(async (paths, flags) => {
      const { trace } = await import('./trace.ts'); // loads the simulator
      printAnswer(trace(paths, flags), flags);
    });
}

function keygen(flags: OutputFlags): void {
  const secret = randomBytes(32).toString('hex');
  printAnswer({ exitCode: 0, lines: [secret], json: { secret } }, flags);
  print(['Give this secret to every peer, and keep it private.'], process.stderr);
}

function wholeNumber(min: number, max = 2 ** 31 - 1): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`Give a whole number from ${min} to ${max}.`);
  };
}
