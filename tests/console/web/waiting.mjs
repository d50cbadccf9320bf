// Waits for conditions. The time limit only detects a hang, so it is the same everywhere.
import { setTimeout as sleep } from 'node:timers/promises';

export const kHangLimit = 180_000; // ms
const [kFirstInterval, kLongestInterval] = [30, 250]; // ms

// Calls `holds` until it resolves to a true value, and returns that. It may throw meanwhile.
export const eventually = async (holds, what) => {
  const deadline = performance.now() + kHangLimit;
  for (let interval = kFirstInterval; ; interval = Math.min(interval * 1.5, kLongestInterval)) {
    let cause;
    try {
      const value = await holds();
      if (value) return value;
    } catch (error) {
      cause = error;
    }
    if (performance.now() > deadline) throw new Error(`timed out waiting until ${what}`, { cause });
    await sleep(interval);
  }
};
