# Saved logins and certificates. Sourced by tests/console/cli/secure_node.sh, whose node it uses.
sed -n 's/.*password="\([^"]*\)".*/\1/p' alice.properties >alice.password
"$weir" cert show --json "${owner[@]}" >shown 2>&1
fingerprint=$(tail -1 shown | sed 's/.*"sha256":"//; s/".*//')
login=("$weir" login "$name:$port" --user alice --password-file alice.password)
says "certificates of this node" 0 "$name" "use         server" "signed by   itself" "$fingerprint" -- "$weir" cert show "${owner[@]}"
says "the same chain over the network" 0 "$fingerprint" -- "$weir" cert show "$name:$port"
says "an unknown CA without a terminal" 2 "$name:$port is signed by an unknown CA" "--fingerprint" -- "${login[@]}"
says "a wrong fingerprint" 1 "no credentials were sent" -- "${login[@]}" --fingerprint "${fingerprint/[0-9A-F]/x}"
echo wrong >wrong.password
says "a wrong password" 1 "$name:$port: " -- "$weir" login "$name:$port" --user alice --password-file wrong.password --fingerprint "$fingerprint"
says "a server without TLS" 1 "does not use TLS" -- "$weir" login "localhost:$((port + 2))" --user alice --password-file alice.password
holds "a failed login saves nothing" test ! -e config/weir/client.properties
holds "a login at a terminal" python3 "$here/login_terminal.py" "$weir" "$name:$port" "$fingerprint" alice "$(<alice.password)"
says "logout" 0 "logged out" -- "$weir" logout
says "a login" 0 "logged in to $name:$port as alice" -- "${login[@]}" --fingerprint "$fingerprint"
holds "the saved login is private" bash -c '[[ $(stat -c %a config/weir/client.properties) == 600 ]]'
says "commands use the login for its broker" 0 orders -- "$weir" topic list -b "$name:$port"
private_network=(unshare --net)
((EUID == 0)) || private_network+=(--map-root-user)
if "${private_network[@]}" true 2>/dev/null; then
  says "without -b, a local node takes precedence" 0 on_default_port -- "${private_network[@]}" "$here/default_port" "$weir"
else
  echo "skipped: the check of the default port needs a network namespace"
  [[ "${CI:-}" != true ]] || failed "a skipped check fails in CI"
fi
if ((EUID == 0)) && command -v setpriv >/dev/null; then  # other users cannot see the node
  install -m 755 "$weir" "$dir/weir"
  cp -r config kept && chown -R 65534:65534 kept && chmod 755 "$dir"
  says "commands use the login without a local node" 0 orders -- setpriv --reuid=65534 --regid=65534 --clear-groups \
    env XDG_CONFIG_HOME="$dir/kept" HOME=/nonexistent "$dir/weir" topic list
fi
says "another broker does not get the login" 1 "--command-config" -- "$weir" topic list -b "localhost:$port"
says "weir sql uses the login" 0 1 -- "$weir" sql --server "$name:$((port + 3))" -c "SELECT 1"
says "a second login already trusts the CA" 0 "logged in" -- "${login[@]}"
rm config/weir/client.properties
says "logout again" 0 "not logged in" -- "$weir" logout

"$weir" cert issue payments "${owner[@]}" >payments.pem 2>hint || failed "a certificate for a client"
holds "the hint names the principal" grep -qF "User:CN=payments" hint
says "a client's certificate" 0 "CN=payments" "use         server, client" "364 days left" -- "$weir" cert show payments.pem
says "a name that is too long" 2 "invalid certificate name" -- "$weir" cert issue "$(printf 'x%.0s' {1..65})" "${owner[@]}"
mkdir store
says "trust --store" 0 "added to store" -- "$weir" cert trust keys/access/ca.pem --store store
holds "the store has the CA certificate" cmp -s keys/access/ca.pem store/weir-*.crt
says "trust --remove" 0 "removed from store" -- "$weir" cert trust keys/access/ca.pem --store store --remove

corporate() {  # HOST: writes a key and a certificate from another CA to HOST.pem
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=Corporate authority" -keyout ca.key -out ca.crt \
    -addext keyUsage=critical,keyCertSign 2>/dev/null &&
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$1.pem" -out server.csr 2>/dev/null &&
    openssl x509 -req -in server.csr -CA ca.crt -CAkey ca.key -days 20 -extfile <(echo "subjectAltName=DNS:$1") 2>/dev/null >>"$1.pem" &&
    cat ca.crt >>"$1.pem"
}
holds "a certificate from another CA" corporate elsewhere.corp
says "import for another host" 2 "is valid for elsewhere.corp, but clients connect to this node as $name" -- "$weir" cert import elsewhere.corp.pem "${owner[@]}"
holds "a certificate for this host" corporate "$name"
says "a certificate without its key" 2 "contains no private key" -- "$weir" cert import ca.crt "${owner[@]}"
says "an import" 0 "within 10 seconds" -- "$weir" cert import "$name.pem" "${owner[@]}"
stop_node TERM  # restart instead of waiting 10 seconds for the reload
if start host.log --host "$name" --data-dir secure --override "weir.state.dir=keys"; then
  says "clients receive the imported certificate" 0 "Corporate authority" -- "$weir" cert show "$name:$port"
  says "trusted.pem contains both CAs" 0 "logged in" -- "${login[@]}" --ca keys/access/trusted.pem
  says "the owner can still connect" 0 alice -- "$weir" user list "${owner[@]}"
  says "revert to the generated certificate" 0 "its generated certificate" -- "$weir" cert import --revert "${owner[@]}"
fi
