// Roles as SHOW ROLES and SHOW GRANTS return them; see docs/roles.md.
import { run_sql, type ApiResult } from '../../lib/api.js';

export interface Member {
  type: string; // "user" or "group"
  name: string;
}
export interface Role {
  name: string;
  members: Member[];
  privileges: Map<string, string[]>; // operations by permission and resource, such as "deny topic billing.*"
}

type MemberRow = [role: string, type: string | null, member: string | null];
type GrantRow = [
  grantee_type: string,
  grantee: string,
  type: string,
  resource: string,
  is_prefix: boolean,
  operation: string,
  permission: string,
];

export const read_roles = async (): Promise<ApiResult<Role[]>> => {
  const result = await run_sql('SHOW ROLES; SHOW GRANTS');
  if ('error' in result) return result;
  const [members, grants] = result.value.results.map(({ rows }) => rows ?? []) as [MemberRow[], GrantRow[]];
  const roles = new Map<string, Role>();
  for (const [name, type, member] of members) {
    if (!roles.has(name)) roles.set(name, { name, members: [], privileges: new Map() });
    if (type != null && member != null) roles.get(name)!.members.push({ type: type.toLowerCase(), name: member });
  }
  for (const [grantee_type, grantee, type, resource, is_prefix, operation, permission] of grants) {
    const privileges = grantee_type.toLowerCase() === 'role' ? roles.get(grantee)?.privileges : undefined;
    const denial = permission.toLowerCase() === 'deny' ? 'deny ' : '';
    const target = `${denial}${type.toLowerCase()} ${resource}${is_prefix ? '*' : ''}`;
    privileges?.set(target, [...(privileges.get(target) ?? []), operation]);
  }
  return { value: [...roles.values()] };
};
