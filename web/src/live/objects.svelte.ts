// The SQL objects. A page subscribes to a view only after it appears here.
import type { Row } from './panels.js';
import { live } from './live.svelte.js';

export const kObjects = '~objects';

export const object = (name: string): Row | undefined => live.rows(kObjects)?.find((row) => row.name === name);

// True if all of the objects exist; null until known.
export const has = (...names: string[]): boolean | null => live.rows(kObjects) && names.every((name) => object(name));
