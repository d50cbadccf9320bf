# A node started with --host: its owner, users and permissions. Sourced by tests/console/cli/run.
mkdir keys
echo "another's" | tee keys/ca.pem keys/server.pem >keys/owner.sock
# Weir takes this for a host name, and the C library resolves it to 127.0.0.1. The machine's own name may need a network.
name=0x7f000001
if start host.log --host "$name" --data-dir secure --override "weir.state.dir=keys" --override group.initial.rebalance.delay.ms=0; then
  owner=(--data-dir keys)
  "$weir" user add alice --read 'orders*' --write orders "${owner[@]}" >alice.properties 2>out || failed "a user"
  alice=(--command-config alice.properties)
  says "the owner creates a topic" 0 -- "$weir" topic create orders "${owner[@]}"
  says "another topic" 0 -- "$weir" topic create salaries "${owner[@]}"
  printf 'one\ntwo\n' | "$weir" produce orders "${alice[@]}" >out 2>&1 || failed "a user writes"
  says "a user reads" 0 one two -- "$weir" consume orders --max 2 "${alice[@]}"
  says "a user sees permitted topics" 0 orders -- "$weir" topic list "${alice[@]}"
  cp out seen
  holds "a user sees no other topics" bash -c "! grep -q salaries seen"
  says "a topic that a user may not read" 1 salaries -- "$weir" consume salaries --max 1 "${alice[@]}"
  says "the missing permission and its fix" 1 'lacks the "write" permission' "weir acl allow alice write topic salaries" \
    -- "$weir" produce salaries "${alice[@]}"
  says "a client without credentials" 1 "--command-config" -- "$weir" topic list --bootstrap-server "$name:$port"
  says "acl check" 0 orders -- "$weir" acl check alice write topic orders "${owner[@]}"
  says "acl list" 0 alice "orders*" -- "$weir" acl list "${owner[@]}"
  says "user add --expire-tokens" 0 'username="carol"' -- "$weir" user add carol --expire-tokens "${owner[@]}"
  # A benchmark opens connections of its own, which must authenticate too.
  "$weir" user add tester --read 'weir-bench*' --write 'weir-bench*' "${owner[@]}" >tester.properties 2>out || failed "a tester"
  holds "the tester's topics" "$weir" acl allow tester all topic 'weir-bench*' "${owner[@]}"
  holds "the tester's groups" "$weir" acl allow tester read group 'weir-bench*' "${owner[@]}"
  tester=(--json --command-config tester.properties)
  says "bench e2e with SASL" 0 '"lost":0' -- "$weir" bench e2e --count 100 --warm-up 0ms "${tester[@]}"
  says "bench groups with SASL" 0 '"one joins"' -- "$weir" bench groups --members 2 --heartbeat 100ms "${tester[@]}"
  says "bench connections with SASL" 0 '"alive_at_end":3' -- "$weir" bench connections 3 --hold 100ms "${tester[@]}"
  # shellcheck source=tests/console/cli/denied_resources.sh
  . "$here/denied_resources.sh"
  stop_node KILL
  if start host.log --host "$name" --data-dir secure --override "weir.state.dir=keys"; then
    says "the owner can connect after a crash" 0 alice -- "$weir" user list "${owner[@]}"
    says "the user can connect with the same file" 0 one -- "$weir" consume orders --max 2 "${alice[@]}"
    # shellcheck source=tests/console/cli/certificates.sh
    . "$here/certificates.sh"
    stop_node TERM
  fi
fi
# With --port 0, clients are given the port that was actually bound.
port=0 start any.log --host "$name" --data-dir any
"$weir" user add bob --data-dir any >bob.properties 2>out || failed "a user of a node with any port"
says "the file of a user names the real port" 0 TOPIC -- "$weir" topic list --command-config bob.properties
stop_node TERM
holds "unrelated files are unchanged" bash -c 'for f in keys/{ca.pem,server.pem,owner.sock}; do [[ $(<"$f") == "another'"'"'s" ]] || exit 1; done'
# shellcheck source=tests/console/cli/secrets.sh
. "$here/secrets.sh"
