/**
 * The ratios and the tables of the suite discovery.
 */

import { mediansOf, type Raw } from '../scale/raw.ts';
import { rawTable } from '../scale/report.ts';
import { pacedTable } from '../service/figures.ts';
import { ratio } from '../steps.ts';
import { aligned, fixed } from '../text.ts';
import { scriptCounts, scriptWays } from './names.ts';

/** Each is a figure of one step, divided by that of another. */
const ratios = {
  memberOverVoter: ['member.member', 'member.voter', 'pairP50Ms'],
  folderOverLockfile: ['folder.lockmesh', 'folder.proper-lockfile', 'pairP50Ms'],
  folderP99OverLockfile: ['folder.lockmesh', 'folder.proper-lockfile', 'pairP99Ms'],
  handOverOverLockfile: ['folder.lockmesh', 'folder.proper-lockfile', 'handOverP50Ms'],
  closingScriptsOverFlock: ['scripts.20.close', 'scripts.20.flock', 'totalMs'],
  exitingScriptsOverFlock: ['scripts.20.exit', 'scripts.20.flock', 'totalMs'],
  fiftyScriptsOverTwenty: ['scripts.50.close', 'scripts.20.close', 'totalMs'],
} as const;

/** Leaves out a ratio whose measurements are missing. */
export function discoveryRatios(raw: Raw): Raw {
  const entries = Object.entries(ratios).flatMap(([name, [of, to, figure]]) => {
    const value = ratio(raw[`${of}.${figure}`], raw[`${to}.${figure}`]);
    return value === null ? [] : [[name, value] as const];
  });
  return Object.fromEntries(entries);
}

const pacedTables = [
  ['member', 'a voter and a member, of four instances', ['voter', 'member']],
  ['folder', 'three processes in single-host mode', ['lockmesh', 'warm', 'proper-lockfile']],
  ['instances', 'a member, by instance count (a voter at 3 instances)', ['3', '30', '100']],
] as const;

/** Only those that have figures. */
export function discoveryTables(rounds: readonly Raw[]): readonly string[] {
  const medians = mediansOf(rounds);
  const paced = pacedTables
    .filter(([prefix]) => Object.keys(medians).some((name) => name.startsWith(`${prefix}.`)))
    .map(
      ([prefix, title, names]) =>
        `Free locks, 50 a second: ${title}\n${pacedTable(prefix, names, rounds)}`,
    );
  const rest = Object.entries(medians).filter(
    ([name]) => !/^scripts|\.(pair|acquire|cpu)/.test(name),
  );
  const ofMedians = discoveryRatios(medians);
  const hasRatios = Object.keys(ofMedians).length > 0;
  return [
    ...paced,
    ...scriptTables(medians),
    ...(rest.length > 0 ? [rawTable(Object.fromEntries(rest), rounds)] : []),
    ...(hasRatios ? [rawTable(ofMedians, rounds.map(discoveryRatios), 'Ratios')] : []),
  ];
}

const scriptTitles = {
  flock: 'flock around Node',
  'proper-lockfile': 'proper-lockfile',
  close: 'lockmesh with close()',
  exit: 'lockmesh with process.exit()',
};

function scriptTables(medians: Raw): readonly string[] {
  return scriptCounts.flatMap((count) => {
    const rows = scriptWays
      .filter((way) => `scripts.${count}.${way}.totalMs` in medians)
      .map((way) => {
        const cells = ['totalMs', 'cpuMs'].flatMap((figure) => {
          const own = medians[`scripts.${count}.${way}.${figure}`];
          const overFlock = ratio(own, medians[`scripts.${count}.flock.${figure}`]);
          return [fixed(own), fixed(overFlock ?? Number.NaN, 2)];
        });
        return [scriptTitles[way], ...cells];
      });
    if (rows.length === 0) return [];
    const head = ['', 'total ms', '÷ flock', 'CPU ms', '÷ flock'];
    return `Scripts that take one lock, ${count} at once\n${aligned([head, ...rows])}`;
  });
}
