// The response of GET /api/jobs (docs/http.md, "Jobs").

export interface Job {
  job: string; // "3", "source shop"
  objects: string[];
  state: string;
  owner: string | null;
  standbys: string[];
  preferred_owner: string | null;
  lag_records: number | null;
  standby_lag_records: number | null;
  reason: string | null;
  wants_standby: boolean;
}

export interface Jobs {
  shared: boolean; // false on a single node, whose jobs cannot move
  warning: string | null;
  jobs: Job[];
}

export const job_title = ({ job }: Job): string => (/^\d+$/.test(job) ? `job ${job}` : job);

// The members of a cluster are nodes, and those of `weir sql run --group` have names.
export const member_title = (member: string): string => (/^\d+$/.test(member) ? `Node ${member}` : member);

export const job_tone = ({ state }: Job): '' | 'warn' | 'bad' =>
  state === 'running' ? '' : state === 'unassigned' || state === 'stopped' ? 'bad' : 'warn';
