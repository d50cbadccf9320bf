// The issues that need attention, most severe first. Each states the problem, its effect and the remedy.
import type { Finding, Health } from '../../lib/cluster.js';
import { path_of } from '../../lib/route.svelte.js';
import type { Row } from '../../live/panels.js';
import { connector_of } from './connectors.js';

export interface Issue {
  tone: 'warn' | 'bad';
  is_unknown?: boolean; // a check that could not be made
  problem: string;
  remedy: string;
  link?: { to: string; text: string } | undefined;
  finding?: Finding;
}

const of_object = (object: Row): Issue[] =>
  object.state === 'stopped'
    ? [
        {
          tone: 'bad',
          problem: `The ${String(object.kind)} ${String(object.name)} has stopped.`,
          remedy: `${String(object.reason ?? 'The reason is unknown.')} Stored records are safe, and it will resume where it stopped.`,
        },
      ]
    : [];

// Null unless the object's connector has an error, or a warning while it runs. `omissions` are reported as findings.
const of_connector = (object: Row, omissions: Set<string>): Issue[] | null => {
  const status = connector_of(object);
  if (!status) return null;
  const subject = `The ${String(object.kind)} ${String(object.name)}`;
  const remedy = status.last_error ?? 'The reason is visible to its owner.';
  if (status.state === 'failed') return [{ tone: 'bad', problem: `${subject} has stopped.`, remedy }];
  if (status.state === 'retrying') return [{ tone: 'warn', problem: `${subject} is retrying.`, remedy }];
  const warnings = status.warnings.filter((warning) => !omissions.has(warning));
  if (object.state === 'stopped' || !warnings.length) return null;
  return [{ tone: 'warn', problem: `${subject} has a warning.`, remedy: warnings.join(' ') }];
};

const sentence = (text: string): string => (text ? text[0]!.toUpperCase() + text.slice(1) : '');

const link_of = ({ about, check }: Finding): Issue['link'] => {
  if (check === 'sql_object') return { to: path_of('pipelines', about), text: 'Open pipeline' };
  if (check === 'sql_job') return { to: path_of('pipelines'), text: 'Open jobs' };
  const [, kind, name] = /^(broker|group|topic) (.*)$/s.exec(about) ?? [];
  if (kind === 'broker') return { to: path_of('nodes', name), text: 'Open node' };
  if (kind === 'group') return { to: path_of('groups', name), text: 'Open group' };
  if (kind === 'topic') return { to: path_of('topics', name), text: 'Open topic' };
  if (check === 'group_lag') return { to: path_of('groups'), text: 'Open groups' };
  return about === 'cluster' ? { to: path_of('nodes'), text: 'Open nodes' } : undefined;
};

export const of_finding = (finding: Finding): Issue => ({
  tone: finding.severity === 'error' ? 'bad' : 'warn',
  is_unknown: finding.severity === 'unknown',
  problem: sentence(finding.check === 'sql_object' ? finding.what : `${finding.about}: ${finding.what}`),
  remedy: finding.remedy ?? sentence(finding.advice),
  link: link_of(finding),
  finding,
});

const rank = (issue: Issue): number => (issue.is_unknown ? 2 : issue.tone === 'bad' ? 0 : 1);

export const issues_of = (seen: { health: Health | null; objects: Row[] }): Issue[] => {
  const { findings: open = [], acknowledged = [] } = seen.health ?? {};
  const omissions = new Set([...open, ...acknowledged].flatMap((one) => (one.acknowledgeable ? (one.warnings ?? []) : [])));
  // The objects that have stopped for the same reason are reported with the first of them.
  const failures = open.filter(({ acknowledgeable, objects = [] }) => !acknowledgeable && objects.length > 1);
  const merged = new Set(failures.flatMap(({ objects = [] }) => objects.slice(1)));
  const also_stopped = (name: unknown): string => {
    const others = failures.find(({ about }) => about === name)?.objects?.slice(1);
    return others ? ` This also affects ${others.join(', ')}.` : '';
  };
  const errors = new Set(open.filter((one) => one.severity === 'error' && !one.acknowledgeable).map(({ about }) => about));
  const of_objects = seen.objects
    .filter(({ name }) => !merged.has(String(name)))
    .flatMap((object) =>
      (of_connector(object, omissions) ?? of_object(object)).map((issue) => ({
        ...issue,
        tone: errors.has(String(object.name)) ? ('bad' as const) : issue.tone,
        problem: issue.problem + also_stopped(object.name),
        name: object.name,
        link: { to: path_of('pipelines', String(object.name)), text: 'Open pipeline' },
      })),
    );
  const reported = new Set([...merged, ...of_objects.map(({ name }) => name)]);
  const findings = open.filter(
    ({ about, check, acknowledgeable = false }) => check !== 'sql_object' || acknowledgeable || !reported.has(about),
  );
  return [...findings.map(of_finding), ...of_objects].sort((a, b) => rank(a) - rank(b));
};
