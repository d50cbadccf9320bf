# Property: the hint for an authorization error names the resource that was denied. Fails if it names another one, or none.
# Sourced by tests/console/cli/secure_node.sh, whose node it uses.
echo one >entry.txt
holds "a topic and a transactional ID" "$weir" produce salaries entry.txt --transactional-id payroll "${owner[@]}"
holds "a group" "$weir" group reset billing --topic salaries --to-earliest --execute "${owner[@]}"
for user in nobody viewer member writer; do
  "$weir" user add "$user" "${owner[@]}" >"$user.properties" 2>out || failed "the user $user"
done
while read -ra rule; do
  holds "allow ${rule[*]}" "$weir" acl allow "${rule[@]}" "${owner[@]}"
done <<'RULES'
viewer describe topic *
viewer describe group billing
viewer describe transactional-id payroll
member read group billing
member describe topic salaries
member write transactional-id payroll
writer write topic orders
writer describe topic salaries
RULES

# The user, the end of the suggested `weir acl allow USER`, and the command.
while IFS='|' read -r user permission line; do
  read -ra words <<<"$line"
  says "$user: weir $line" 1 -- "$weir" "${words[@]}" --command-config "$user.properties"
  cp out hint
  holds "$user needs $permission for weir $line, but: $(<hint)" grep -qx ".*weir acl allow $user $permission" hint
done <<'CASES'
nobody|read topic __weir_audit|audit
viewer|read topic __weir_audit|audit verify
viewer|read,describe-configs topic salaries|backup --to denied-backup --topic salaries
nobody|read topic salaries|bench consume salaries
nobody|read group weir-bench-[0-9a-f]*|bench groups --members 1
nobody|write topic weir-bench-[0-9a-f]*|bench produce --count 1
nobody|describe-configs topic salaries|config get topic salaries
nobody|describe-configs group billing|config get group billing
nobody|alter-configs topic salaries|config set topic salaries retention.ms=1
nobody|alter-configs group billing|config set group billing share.auto.offset.reset=earliest
nobody|read topic salaries|consume salaries
viewer|read topic salaries|consume salaries --from beginning
writer|read group billing|consume salaries --group billing
member|read topic salaries|consume salaries --group billing
writer|read group billing|consume salaries --share-group billing
nobody|delete group billing|group delete billing
viewer|delete group billing|group delete billing
viewer|delete group billing|group delete billing --topic salaries
nobody|describe group billing|group describe billing
nobody|read group billing|group reset billing --to-latest
viewer|read group billing|group reset billing --to-latest --execute
member|read topic salaries|group reset billing --to-latest --execute
nobody|write topic salaries|produce salaries entry.txt
viewer|write topic salaries|produce salaries entry.txt
writer|write topic salaries|produce salaries entry.txt
writer|write transactional-id payroll|produce orders entry.txt --transactional-id payroll
member|write topic salaries|produce salaries entry.txt --transactional-id payroll
nobody|alter topic salaries|topic alter salaries --partitions 2
viewer|alter topic salaries|topic alter salaries --partitions 2
nobody|create topic bonuses|topic create bonuses
viewer|delete topic salaries|topic delete salaries
nobody|delete topic salaries|topic delete-records salaries --before end
viewer|delete topic salaries|topic delete-records salaries --before end
nobody|describe topic salaries|topic describe salaries
nobody|write transactional-id payroll|txn abort payroll
nobody|describe transactional-id payroll|txn describe payroll
CASES
