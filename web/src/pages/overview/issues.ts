// The issues that need attention, most severe first. Each states the problem, its effect and the remedy.
import type { Finding } from '../../lib/cluster.js';
import { count, number_of } from '../../lib/format.js';
import { path_of } from '../../lib/route.svelte.js';
import type { Row } from '../../live/panels.js';
import { connector_of } from './connectors.js';

export interface Issue {
  tone: 'warn' | 'bad';
  is_unknown?: boolean; // a check that could not be made
  problem: string;
  remedy: string;
  link?: { to: string; text: string } | undefined;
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

// Null unless the object's connector has an error, or a warning while it runs.
const of_connector = (object: Row): Issue[] | null => {
  const status = connector_of(object);
  if (!status) return null;
  const subject = `The ${String(object.kind)} ${String(object.name)}`;
  const remedy = status.last_error ?? 'The reason is visible to its owner.';
  if (status.state === 'failed') return [{ tone: 'bad', problem: `${subject} has stopped.`, remedy }];
  if (status.state === 'retrying') return [{ tone: 'warn', problem: `${subject} is retrying.`, remedy }];
  if (object.state === 'stopped' || !status.warnings.length) return null;
  return [{ tone: 'warn', problem: `${subject} has a warning.`, remedy: status.warnings.join(' ') }];
};

const of_alert = (alert: Row): Issue[] =>
  number_of(alert.failed)
    ? [
        {
          tone: 'bad',
          problem: `${count(alert.failed)} notifications of ${String(alert.name)} could not be sent.`,
          remedy: 'The destination rejected them permanently. See the firings for the reason.',
          link: { to: '/alerts', text: 'Open alerts' },
        },
      ]
    : [];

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

const of_finding = (finding: Finding): Issue => ({
  tone: finding.severity === 'error' ? 'bad' : 'warn',
  is_unknown: finding.severity === 'unknown',
  problem: sentence(finding.check === 'sql_object' ? finding.what : `${finding.about}: ${finding.what}`),
  remedy: sentence(finding.advice),
  link: link_of(finding),
});

const rank = (issue: Issue): number => (issue.is_unknown ? 2 : issue.tone === 'bad' ? 0 : 1);

export const issues_of = (seen: { findings: Finding[]; objects: Row[]; alerts: Row[] }): Issue[] => {
  const of_objects = seen.objects.flatMap((object) =>
    (of_connector(object) ?? of_object(object)).map((issue) => ({
      ...issue,
      name: object.name,
      link: { to: path_of('pipelines', String(object.name)), text: 'Open pipeline' },
    })),
  );
  const reported = new Set(of_objects.map(({ name }) => name));
  const findings = seen.findings.filter(({ about, check }) => check !== 'sql_object' || !reported.has(about));
  return [...findings.map(of_finding), ...of_objects, ...seen.alerts.flatMap(of_alert)].sort((a, b) => rank(a) - rank(b));
};
