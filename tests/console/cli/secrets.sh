# Checks that secrets do not leak. Each contains "canary", and the node's logs, responses and files are searched for that word.
# Sourced by tests/console/cli/secure_node.sh.
printf 'canary-of-alice\n' >alice.password
printf 'canary-of-mail\n' >mail.password
cat >secrets.properties <<P
listeners=SASL_PLAINTEXT://localhost:0,CONTROLLER://localhost:0
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_tool="canary-of-tool";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:tool
delegation.token.secret.key=canary-of-tokens
weir.smtp.url=smtp://localhost:$other_port
weir.smtp.user=shop
weir.smtp.from=shop@localhost
weir.smtp.password.file=mail.password
P
# Succeeds if a file contains the word. A check below confirms that the search works.
has_canary() { grep -rlI canary "$@" >out 2>/dev/null; }
# get_as USER:PASSWORD PATH
get_as() { http_get "$2" "Authorization: Basic $(printf %s "$1" | base64)"; }
if start secrets.log secrets.properties --data-dir secrets; then
  owner=(--data-dir secrets)
  holds "a user with a chosen password" "$weir" user add alice --read '*' --password-file alice.password "${owner[@]}"
  sed 's/canary-of-alice/canary-typed-wrong/' out >wrong.properties
  says "a wrong password" 1 -- "$weir" topic list --command-config wrong.properties
  sed 's/username="alice"/username="canary-typed-as-a-user"/' wrong.properties >name.properties
  says "a password typed as a name" 1 -- "$weir" topic list --command-config name.properties
  says "an alert with a key" 0 -- "$weir" sql "${owner[@]}" -c "CREATE TABLE goods (id int PRIMARY KEY, price int)" \
    -c "CREATE ALERT dear AS SELECT id, price FROM goods WHERE price > 100 NOTIFY webhook(url => 'http://localhost:$other_port/canary-in-a-path', header_x_api_key => 'canary-of-a-hook')"
  mkdir said
  tr '\0' '\n' <"/proc/$broker/cmdline" >said/cmdline
  "$weir" config get broker 1 --all "${owner[@]}" >said/options 2>&1
  "$weir" config get broker 1 --all --json "${owner[@]}" >said/options.json 2>&1
  "$weir" doctor --json "${owner[@]}" >said/doctor 2>&1
  "$weir" user list "${owner[@]}" >said/users 2>&1
  get_as tool:canary-of-tool /metrics >said/metrics
  get_as alice:canary-of-alice /views >said/views  # another user owns the alert
  "$weir" backup --to said/backup --no-sql "${owner[@]}" >said/backup.log 2>&1
  says "a backup with the alert and its key" 0 "2 SQL objects" -- "$weir" backup --to sql-backup "${owner[@]}"
  holds "only its owner can read the SQL files and the credentials" test -z "$(find sql-backup/sql sql-backup/access.json -type f -perm /077 2>&1)"
  sed 's/canary-typed-wrong/canary-of-alice/' wrong.properties >alice.properties
  "$weir" acl allow alice describe-configs topic '*' "${owner[@]}" >out 2>&1
  says "a backup by another user" 1 "only a super user" -- "$weir" backup --to alice-backup --no-groups --command-config alice.properties
  stop_node TERM
  cp secrets.log said/
  holds "the search finds a known secret" has_canary alice.password secrets.properties
  holds "the alert is listed" grep -q dear said/views
  holds "every output is non-empty" bash -c 'for f in said/{cmdline,options,users,metrics,views,secrets.log}; do [[ -s $f ]] || exit 1; done'
  ((++checks))
  has_canary said && failed "a secret appears in the output"
  ((++checks))
  has_canary secrets/log && failed "a secret is stored in plaintext"
  # Alert definitions must store their keys, so the state directory is closed to other users.
  holds "the state directory is private" bash -c '[[ $(stat -c %a secrets/state) == 7?0 ]]'
fi
