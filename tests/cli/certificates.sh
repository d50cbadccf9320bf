# Logins that are kept, and certificates, at the node of tests/cli/secure_node.sh: a part of it.
sed -n 's/.*password="\([^"]*\)".*/\1/p' alice.properties >alice.password
"$weir" cert show --json "${owner[@]}" >shown 2>&1
fingerprint=$(tail -1 shown | sed 's/.*"sha256":"//; s/".*//')
login=("$weir" login "$name:$port" --user alice --password-file alice.password)
says "certificates of this node" 0 "$name" "use         server" "signed by   itself" "$fingerprint" -- "$weir" cert show "${owner[@]}"
says "the same from outside" 0 "$fingerprint" -- "$weir" cert show "$name:$port"
says "an authority that nobody can be asked about" 2 "$name:$port is signed by an unknown CA" "--fingerprint" -- "${login[@]}"
says "another authority" 1 "no credentials were sent" -- "${login[@]}" --fingerprint "${fingerprint/[0-9A-F]/x}"
echo wrong >wrong.password
says "a wrong password" 1 "$name:$port: " -- "$weir" login "$name:$port" --user alice --password-file wrong.password --fingerprint "$fingerprint"
says "a server without TLS" 1 "does not use TLS" -- "$weir" login "localhost:$((port + 2))" --user alice --password-file alice.password
holds "nothing is kept of what failed" test ! -e config/weir/client.properties
holds "a login at a terminal" timeout 60 python3 "$here/login_terminal.py" "$weir" "$name:$port" "$fingerprint" alice "$(<alice.password)"
says "logout" 0 "logged out" -- "$weir" logout
says "a login" 0 "logged in to $name:$port as alice" -- "${login[@]}" --fingerprint "$fingerprint"
holds "is for its owner alone" bash -c '[[ $(stat -c %a config/weir/client.properties) == 600 ]]'
says "commands take it where its broker is typed" 0 orders -- "$weir" topic list -b "$name:$port"
((++checks))  # a node that runs here is meant where nothing is typed
"$weir" topic list >out 2>&1 </dev/null
grep -q "$name:$port\|orders" out && failed "a login wins over a node of one's own"
if ((EUID == 0)) && command -v setpriv >/dev/null; then  # others see no node
  install -m 755 "$weir" "$dir/weir"
  cp -r config kept && chown -R 65534:65534 kept && chmod 755 "$dir"
  says "where no node runs commands take it" 0 orders -- setpriv --reuid=65534 --regid=65534 --clear-groups \
    env XDG_CONFIG_HOME="$dir/kept" HOME=/nonexistent "$dir/weir" topic list
fi
says "and what was typed wins" 1 "--command-config" -- "$weir" topic list -b "localhost:$port"
says "SQL takes it" 0 1 -- "$weir" sql --server "$name:$((port + 3))" -c "SELECT 1"
says "a login anew asks nothing about the authority" 0 "logged in" -- "${login[@]}"
rm config/weir/client.properties
says "logout again" 0 "not logged in" -- "$weir" logout

"$weir" cert issue payments "${owner[@]}" >payments.pem 2>hint || failed "a certificate for a client"
holds "says whom it names" grep -qF "User:CN=payments" hint
says "a client's certificate" 0 "CN=payments" "use         server, client" "364 days left" -- "$weir" cert show payments.pem
says "a name that no certificate has" 2 "invalid certificate name" -- "$weir" cert issue "$(printf 'x%.0s' {1..65})" "${owner[@]}"
mkdir store
says "an image trusts the node" 0 "added to store" -- "$weir" cert trust keys/access/ca.pem --store store
holds "with its certificate" cmp -s keys/access/ca.pem store/weir-*.crt
says "and no more" 0 "removed from store" -- "$weir" cert trust keys/access/ca.pem --store store --remove

corporate() {  # HOST: a certificate of another authority, with its key, in HOST.pem
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=Corporate authority" -keyout ca.key -out ca.crt \
    -addext keyUsage=critical,keyCertSign 2>/dev/null &&
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$1.pem" -out server.csr 2>/dev/null &&
    openssl x509 -req -in server.csr -CA ca.crt -CAkey ca.key -days 20 -extfile <(echo "subjectAltName=DNS:$1") 2>/dev/null >>"$1.pem" &&
    cat ca.crt >>"$1.pem"
}
holds "a certificate of another authority" corporate elsewhere.corp
says "one for another host" 2 "is valid for elsewhere.corp, but clients connect to this node as $name" -- "$weir" cert import elsewhere.corp.pem "${owner[@]}"
holds "another one" corporate "$name"
says "a certificate without its key" 2 "contains no private key" -- "$weir" cert import ca.crt "${owner[@]}"
says "an import" 0 "within 10 seconds" -- "$weir" cert import "$name.pem" "${owner[@]}"
stop TERM  # what runs takes it within 10 seconds
if start host.log --host "$name" --data-dir secure --override "weir.state.dir=keys"; then
  says "clients are shown it" 0 "Corporate authority" -- "$weir" cert show "$name:$port"
  says "the node's trusted.pem names both" 0 "logged in" -- "${login[@]}" --ca keys/access/trusted.pem
  says "--authority is an alias of --ca" 0 "logged in" -- "${login[@]}" --authority keys/access/trusted.pem
  says "its owner comes in" 0 alice -- "$weir" user list "${owner[@]}"
  says "back to the node's own" 0 "its generated certificate" -- "$weir" cert import --revert "${owner[@]}"
  holds "a second import" "$weir" cert import "$name.pem" "${owner[@]}"
  says "--own is an alias of --revert" 0 "its generated certificate" -- "$weir" cert import --own "${owner[@]}"
fi
