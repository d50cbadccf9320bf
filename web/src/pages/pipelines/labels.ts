// Fits the layers of a lineage into a width, by wrapping the names of their vertices. Pure.
import type { Vertex } from './lineage.js';

const kLetter = 7.3; // px, in the monospace font at --t1
const kPadding = 12; // px
const kLineHeight = 16; // px
const kLinesMax = 4;
const [kLettersMin, kLettersUsual, kLettersMax] = [10, 18, 36]; // in a line
const [kGapMin, kGapUsual, kGapMax] = [16, 44, 160]; // px between layers

export interface Column {
  left: number; // px
  width: number; // px
  letters: number; // in a line
  is_narrow: boolean; // there is no room for both the kind and the rate
}

const width_of = (letters: number): number => Math.ceil(letters * kLetter + kPadding);

// The widest columns shrink first. If the narrowest do not fit either, the graph scrolls.
export const columns_of = (layers: Map<Vertex, number>, available: number): Column[] => {
  const wanted = Array<number>(Math.max(0, ...layers.values()) + 1).fill(kLettersUsual);
  for (const [{ name }, layer] of layers) wanted[layer] = Math.max(wanted[layer]!, name.length);
  const gap_with = (limit: number) =>
    (available - wanted.reduce((sum, letters) => sum + width_of(Math.min(letters, limit)), 0)) / Math.max(1, wanted.length - 1);
  let limit = kLettersMax;
  while (limit > kLettersMin && gap_with(limit) < kGapUsual * Math.min(1, limit / kLettersUsual)) --limit;
  const gap = Math.floor(Math.min(kGapMax, Math.max(kGapMin, gap_with(limit))));
  let left = 0;
  return wanted.map((longest) => {
    const letters = Math.min(longest, limit);
    const column = { left, width: width_of(letters), letters, is_narrow: letters < kLettersUsual - 2 };
    left += column.width + gap;
    return column;
  });
};

// Breaks a name after its separators where possible. A very long name loses its middle.
export const lines_of = (name: string, letters: number): string[] => {
  const lines = name.match(new RegExp(`.{1,${letters}}$|.{2,${letters - 1}}[_. -]|.{${letters}}`, 'gsu')) ?? [];
  return lines.length > kLinesMax ? [...lines.slice(0, kLinesMax - 1), '…' + [...name].slice(1 - letters).join('')] : lines;
};

// px, with the line for the kind
export const label_height = (lines: string[]): number => (lines.length + 1) * kLineHeight + 4;
