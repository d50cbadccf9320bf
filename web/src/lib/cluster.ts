// The responses of the routes for nodes, groups and health (docs/admin-api.md).
import { count, duration } from './format.js';

export interface ClusterNode {
  id: number;
  address: string;
  state: 'up' | 'unreachable' | 'down';
  rack: string | null;
  broker: boolean;
  voter: boolean;
  active_controller: boolean;
  leaders: number;
  replicas: number;
  disks: { path: string; offline: boolean; total_bytes: number | null; usable_bytes: number | null }[] | null;
}

export interface Nodes {
  nodes: ClusterNode[];
  quorum: {
    leader: number;
    epoch: number;
    replicas: { id: number; voter: boolean; lag: number; caught_up: boolean; last_caught_up: number | null }[];
  } | null;
  quorum_error?: string;
  reassignments: { topic: string; partition: number; target: number[]; adding: number[] }[] | null;
  reassignments_error?: string;
  unhealthy_partitions: { topic: string; partition: number; leader: number | null; replicas: number[]; isr: number[] }[];
}

export interface Finding {
  severity: 'error' | 'warning' | 'unknown';
  about: string;
  what: string;
  advice: string;
  check: string;
  // Only if `check` is "sql_object":
  objects?: string[];
  warnings?: string[];
  warning_ids?: string[];
  title?: string; // of a warning
  remedy?: string;
  acknowledgeable?: boolean;
  id?: string | null; // null unless this user may acknowledge it
  acknowledged_at?: number | null;
  acknowledged_by?: string | null;
}

export interface Mirror {
  name: string;
  source: string;
  state: string;
  lag: number | null;
  error: string | null;
  warnings: string[];
  skipped: { kind: string; name: string; reason: string; needs_attention: boolean }[];
  topics: { topic: string; state: string; lag: number | null }[];
}

export interface Health {
  mirrors?: Mirror[];
  nodes: ClusterNode[];
  findings: Finding[];
  acknowledged: Finding[];
}

export interface GroupSummary {
  name: string;
  type: string;
  state: string;
  coordinator: number;
  lag: number | null;
  lag_ms: number | null;
  uncommitted_partitions: number; // assigned partitions with records but no committed offset, which the lag omits
  member_count: number | null;
  error: string | null;
  topics: string[];
}

export interface TopicPartition {
  topic: string;
  partition: number;
}

export interface Group extends GroupSummary {
  assignor: string;
  members: { id: string; client: string; instance: string; host: string; assigned: TopicPartition[] }[];
  partitions: (TopicPartition & {
    committed: string | null;
    end: string | null;
    lag: number | null;
    lag_ms: number | null;
    caught_up: boolean;
    member: number | null;
  })[];
}

export const group_path = (name: string): string => `/api/groups/${encodeURIComponent(name)}`;
export const lag_time = (ms: number | null): string => (ms == null ? '-' : ms === 0 ? 'none' : duration(ms));
// A group's lag, which is only a lower bound if it omits partitions.
export const group_lag = (lag: number | null, uncommitted: unknown, format: (lag: number | null) => string = count): string =>
  uncommitted ? (lag ? `≥ ${format(lag)}` : 'unknown') : format(lag);
export const offset_text = (offset: string | null): string => (offset == null ? '-' : BigInt(offset).toLocaleString('en-US'));
