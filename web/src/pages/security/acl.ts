// ACLs as the API returns them, and as the arguments of `weir acl`.
import { weir_command } from '../../lib/command.js';

export interface Acl {
  permission: string;
  principal: string;
  host: string;
  operation: string;
  type: string;
  name: string;
  prefix: boolean;
}

// The operations of each resource type, besides All.
export const kOperations: Record<string, string[]> = {
  Topic: ['Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
  Group: ['Read', 'Delete', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
  Cluster: ['Create', 'Alter', 'Describe', 'ClusterAction', 'DescribeConfigs', 'AlterConfigs', 'IdempotentWrite'],
  TransactionalId: ['Describe', 'Write', 'TwoPhaseCommit'],
  DelegationToken: ['Describe'],
  User: ['CreateTokens', 'DescribeTokens'],
};

export const user_of = ({ principal }: Acl): string => principal.replace(/^User:(?=[^:]*$)/, '');
export const pattern_of = ({ type, name, prefix }: Acl): string => (type === 'Cluster' ? '' : name + (prefix ? '*' : ''));
export const text_of = (acl: Acl): string =>
  [acl.permission, user_of(acl), acl.operation, acl.type, pattern_of(acl)].join(' ').trim();

export const acl_command = (verb: string, acl: Acl): string => {
  const words = [user_of(acl), acl.operation.toLowerCase(), acl.type.toLowerCase(), pattern_of(acl)].filter(Boolean);
  const host = acl.host === '*' ? [] : ['--host', acl.host];
  return weir_command(
    'acl',
    verb,
    ...(words.some((word) => word.startsWith('-')) ? [...host, '--', ...words] : [...words, ...host]),
  );
};
