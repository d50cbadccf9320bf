// The flow of data between external systems, topics and SQL objects, derived from GET /views?flow=true and /api/mqtt.
import type { WarningObject } from '../../lib/warnings.js';
import { href_of } from '../../lib/route.svelte.js';

export interface SourceWatermark {
  source: string;
  watermark_ms: number | null;
  idle: boolean;
  partition: number | null; // the active one with the oldest event time
  held_back_ms: number;
}

export interface SqlObject {
  name: string;
  kind: string;
  unit: string;
  sql: string;
  state: string;
  reason: string | null;
  warnings: string[];
  warning_objects?: WarningObject[];
  rows: number | null;
  connector?: {
    name: string;
    state: string;
    lag_ms: number | null;
    lag_bytes: number | null;
    lag_records: number | null;
    records: number;
    last_error: string | null;
  };
  dead_letters?: number;
  inputs: string[];
  topic: string | null;
  dead_letter_topic: string | null;
  late_topic: string | null;
  watermarks: SourceWatermark[];
  paused: boolean;
  lag_records: number | null;
  input_rows: number | null;
  unsent: number;
  memory_bytes: number | null;
  spilled_bytes: number | null;
}

export interface Vertex {
  id: string;
  name: string;
  kind: string; // that of the object, or "topic", "system view" or "external system"
  object?: SqlObject;
  inputs: Vertex[];
  outputs: Vertex[];
}

export const has_job = ({ kind }: SqlObject): boolean => ['materialized view', 'sink', 'alert'].includes(kind);

export const href_of_vertex = ({ name, kind, object }: Vertex): string | undefined =>
  object ? href_of('pipelines', name) : kind === 'topic' ? href_of('topics', name) : undefined;

const kTopicsSchema = 'topics.';
const kSystems: Record<string, string> = {
  postgres: 'PostgreSQL',
  mysql: 'MySQL',
  file: 'File',
  lake: 'Data lake',
  http: 'HTTP service',
};

export const lineage_of = (all: SqlObject[], mqtt_topics: string[]): Vertex[] => {
  const objects = new Map(all.filter(({ kind }) => kind !== 'index').map((object) => [object.name, object]));
  const vertices = new Map<string, Vertex>();
  const vertex = (id: string, name: string, kind: string, object?: SqlObject): Vertex => {
    if (!vertices.has(id)) vertices.set(id, { id, name, kind, object, inputs: [], outputs: [] });
    return vertices.get(id)!;
  };
  const of_object = (object: SqlObject) => vertex('object ' + object.name, object.name, object.kind, object);
  const of_topic = (name: string) => vertex('topic ' + name, name, 'topic');
  const of_input = (name: string): Vertex => {
    const object = objects.get(name);
    if (object) return of_object(object);
    if (name.startsWith(kTopicsSchema)) return of_topic(name.slice(kTopicsSchema.length));
    return vertex('relation ' + name, name, name.startsWith('weir.') ? 'system view' : 'relation');
  };
  const connect = (from: Vertex, to: Vertex) => {
    if (to.inputs.includes(from)) return;
    from.outputs.push(to);
    to.inputs.push(from);
  };
  for (const object of objects.values()) {
    const self = of_object(object);
    const topic = object.topic == null ? null : of_topic(object.topic);
    const system = object.connector?.name;
    const external = system == null ? null : vertex('external ' + object.name, kSystems[system] ?? system, 'external system');
    // A connector writes to the topic of its source, or to those of the source's tables.
    const entry = object.kind === 'sink' ? self : (topic ?? self);
    for (const input of object.inputs) connect(of_input(input), objects.get(input)?.kind === 'function' ? self : entry);
    if (object.kind === 'sink') {
      for (const target of [topic, external]) if (target) connect(self, target);
    } else {
      if (external) connect(external, entry);
      if (topic) connect(topic, self);
    }
    if (object.dead_letter_topic != null) connect(self, of_topic(object.dead_letter_topic));
    if (object.late_topic != null) connect(self, of_topic(object.late_topic));
  }
  for (const name of mqtt_topics) connect(vertex('mqtt', 'MQTT', 'external system'), of_topic(name));
  return [...vertices.values()];
};

// `start` and everything that can be reached from it in these directions.
export const reachable = (start: Vertex, ...directions: ('inputs' | 'outputs')[]): Set<Vertex> => {
  const found = new Set([start]);
  for (const vertex of found) for (const direction of directions) for (const next of vertex[direction]) found.add(next);
  return found;
};

// The objects that DROP ... CASCADE removes together with `name`.
export const dependents_of = (name: string, objects: SqlObject[]): string[] => {
  const found = new Set([name]);
  for (const read of found) for (const object of objects) if (object.inputs.includes(read)) found.add(object.name);
  return [...found].slice(1);
};
