// The issues that need attention, most severe first. Each states the problem, its effect and the remedy.
import { bytes, count, duration, number_of, percent, plural } from '../../lib/format.js';
import type { Row } from '../../live/panels.js';
import { connector_of } from './connectors.js';

export interface Issue {
  tone: 'warn' | 'bad';
  problem: string;
  remedy: string;
  link?: { to: string; text: string };
}

const kBehind = 60_000; // ms
const kFull = 0.8; // fraction of the disk
const kNearlyFull = 0.95;

const of_disk = (node: Row | undefined): Issue[] => {
  const [used, total] = [number_of(node?.disk_used), number_of(node?.disk_total)];
  if (!used || !total || used < kFull * total) return [];
  const remedy = `${bytes(total - used)} free. Topics with unlimited retention keep growing; set a retention limit on the largest one, or add disk space.`;
  return [{ tone: used > kNearlyFull * total ? 'bad' : 'warn', problem: `The disk is ${percent(used, total)} full.`, remedy }];
};

const of_group = (group: Row): Issue[] => {
  const behind = number_of(group.lag_ms);
  if (behind == null || behind < kBehind) return [];
  const members = number_of(group.members) ?? 0;
  const remedy = members
    ? `The lag is ${plural(number_of(group.lag) ?? 0, 'record')}, with ${plural(members, 'member')}. If it keeps growing, add a consumer.`
    : `The lag is ${plural(number_of(group.lag) ?? 0, 'record')}, and the group has no members.`;
  return [{ tone: 'warn', problem: `Group ${String(group.name)} is ${duration(behind)} behind.`, remedy }];
};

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

export const issues_of = (seen: { node: Row | undefined; groups: Row[]; objects: Row[]; alerts: Row[] }): Issue[] =>
  [
    ...seen.objects.flatMap((object) => of_connector(object) ?? of_object(object)),
    ...seen.alerts.flatMap(of_alert),
    ...of_disk(seen.node),
    ...seen.groups.flatMap(of_group),
  ].sort((a, b) => Number(b.tone === 'bad') - Number(a.tone === 'bad'));
