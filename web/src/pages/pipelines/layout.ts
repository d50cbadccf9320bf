// Arranges a lineage in layers from left to right. Unconnected pipelines are stacked.
import type { Vertex } from './lineage.js';

const kVertexGap = 12; // px
const kLaneHeight = 12; // px, for an edge that passes through a layer
const kSweeps = 4;

// A vertex, or the place at which an edge crosses a layer.
export interface Slot {
  vertex: Vertex | null;
  layer: number;
  y: number; // of its center
  height: number;
  before: Slot[];
  after: Slot[];
}
export interface Edge {
  from: Vertex;
  to: Vertex;
  slots: Slot[]; // from left to right
  is_reversed: boolean; // it closes a cycle, as from a sink to a topic that the sink reads
}
export interface Layout {
  slots: Slot[];
  edges: Edge[];
  height: number;
}

// The length of the longest path to each vertex, ignoring the edges that close a cycle. Inputs precede their readers in the result.
export const layers_of = (vertices: Vertex[]): Map<Vertex, number> => {
  const shown = new Set(vertices);
  const layers = new Map<Vertex, number>();
  const visited = new Set<Vertex>();
  const visit = (vertex: Vertex) => {
    if (visited.has(vertex) || !shown.has(vertex)) return;
    visited.add(vertex);
    vertex.inputs.forEach(visit);
    layers.set(vertex, Math.max(-1, ...vertex.inputs.map((input) => layers.get(input) ?? -1)) + 1);
  };
  // Starting at the sinks cuts a cycle at the edge that leaves one.
  for (const vertex of [...vertices.filter(({ kind }) => kind === 'sink'), ...vertices]) visit(vertex);
  return layers;
};

const height_of = ({ vertex, height }: Slot) => (vertex ? height + kVertexGap : height);

// Moves each slot towards the mean of its neighbours in the adjacent layer, without overlaps.
const align = (column: Slot[], side: 'before' | 'after') => {
  const wanted = new Map(
    column.map((slot) => [slot, slot[side].length ? slot[side].reduce((sum, { y }) => sum + y, 0) / slot[side].length : slot.y]),
  );
  column.sort((a, b) => wanted.get(a)! - wanted.get(b)!);
  // Slots that would overlap form a block, whose top is the mean of the tops that they want.
  const blocks: { slots: Slot[]; top: number; height: number }[] = [];
  for (const slot of column) {
    let block = { slots: [slot], top: wanted.get(slot)! - height_of(slot) / 2, height: height_of(slot) };
    for (let above; (above = blocks.at(-1)) && above.top + above.height > block.top; blocks.pop()) {
      const slots = [...above.slots, ...block.slots];
      const top = (above.top * above.slots.length + (block.top - above.height) * block.slots.length) / slots.length;
      block = { slots, top, height: above.height + block.height };
    }
    blocks.push(block);
  }
  for (const { slots, top } of blocks) {
    let end = top;
    for (const slot of slots) {
      slot.y = end + height_of(slot) / 2;
      end += height_of(slot);
    }
  }
};

export const layout_of = (layers: Map<Vertex, number>, vertex_height: (vertex: Vertex) => number): Layout => {
  const slot = (vertex: Vertex | null, layer: number): Slot => ({
    vertex,
    layer,
    y: 0,
    height: vertex ? vertex_height(vertex) : kLaneHeight,
    before: [],
    after: [],
  });
  const slots = new Map([...layers].map(([vertex, layer]) => [vertex, slot(vertex, layer)]));
  // Long edges share a lane with the others of their busier end, such as a source or a dashboard.
  const lanes = new Map<Vertex[], Slot[]>();
  const lane_of = ({ outputs }: Vertex, { inputs }: Vertex): Slot[] => {
    const bundle = outputs.length > inputs.length ? outputs : inputs;
    return (lanes.has(bundle) ? lanes : lanes.set(bundle, [])).get(bundle)!;
  };
  const edges: Edge[] = [];
  for (const [to, end] of slots) {
    for (const from of to.inputs.filter((input) => slots.has(input))) {
      const start = slots.get(from)!;
      const [left, right] = start.layer < end.layer ? [start, end] : [end, start];
      const path = [left];
      const lane = left === start ? lane_of(from, to) : [];
      for (let layer = left.layer + 1; layer <= right.layer; ++layer) {
        const next = layer === right.layer ? right : (lane[layer] ??= slot(null, layer));
        path.at(-1)!.after.push(next);
        next.before.push(path.at(-1)!);
        path.push(next);
      }
      edges.push({ from, to, slots: path, is_reversed: left !== start });
    }
  }

  const placed = new Set<Slot>();
  let height = 0;
  for (const first of slots.values()) {
    if (placed.has(first)) continue;
    const pipeline = new Set([first]);
    const columns: Slot[][] = [];
    for (const member of pipeline) {
      for (const next of [...member.before, ...member.after]) pipeline.add(next);
      (columns[member.layer] ??= []).push(member);
      placed.add(member);
    }
    for (let sweep = 0; sweep < kSweeps; ++sweep) {
      for (const column of [...columns].reverse()) align(column ?? [], 'after');
      columns.forEach((column) => align(column, 'before'));
    }
    const top = height - Math.min(...[...pipeline].map((member) => member.y - height_of(member) / 2));
    for (const member of pipeline) {
      member.y = Math.round(member.y + top);
      height = Math.max(height, member.y + height_of(member) / 2);
    }
  }
  return { slots: [...slots.values()], edges, height };
};
