// The commands that are equivalent to the actions on a group. `weir group` changes only classic and consumer groups.
import type { Group } from '../../lib/cluster.js';
import { named_command, shell_word } from '../../lib/command.js';
import { live } from '../../live/live.svelte.js';

const command_of = (group: Group, verb: string, options: string[], kafka_options: string[]): string => {
  if (group.type !== 'share' && group.type !== 'streams') return named_command(['group', verb], group.name, ...options);
  const address = live.rows('~about')?.[0]?.kafka;
  const words = ['--bootstrap-server', typeof address === 'string' ? address : 'localhost:9092', '--group', group.name];
  return [`kafka-${group.type}-groups.sh`, ...words, ...kafka_options].map(shell_word).join(' ');
};

const topic_option = (group: Group): string => (group.type === 'streams' ? '--input-topic' : '--topic');

export const delete_command = (group: Group, topic: string): string =>
  topic
    ? command_of(group, 'delete', ['--topic', topic], ['--delete-offsets', topic_option(group), topic])
    : command_of(group, 'delete', [], ['--delete']);

// `scope` is "", "TOPIC" or "TOPIC:0,1".
export const reset_command = (group: Group, target: string[], scope: string): string => {
  const all = group.type === 'streams' ? '--all-input-topics' : '--all-topics';
  return command_of(
    group,
    'reset',
    [...target, ...(scope ? ['--topic', scope] : []), '--execute'],
    ['--reset-offsets', ...target, ...(scope ? [topic_option(group), scope] : [all]), '--execute'],
  );
};
