# weir demo events. Sourced by tests/console/cli/run, which defines the helpers.
# shellcheck shell=bash disable=SC2154

holds "the same seed gives the same output" cmp <("$weir" demo events --seed 3 --count 500 --no-clock) <("$weir" demo events --seed 3 --count 500 --no-clock)
holds "another seed gives different output" bash -c "! cmp -s <('$weir' demo events --seed 3 --count 500 --no-clock) <('$weir' demo events --seed 4 --count 500 --no-clock)"
holds "--count" test "$("$weir" demo events --count 777 | wc -l)" = 777
holds "--first" cmp <("$weir" demo events --count 100 --no-clock | tail -40) <("$weir" demo events --first 60 --count 40 --no-clock)
holds "key, tab, object" awk -F '\t' 'NF != 2 || $1 !~ /^user-[0-9]+$/ || $2 !~ /^\{"seq":[0-9]+,"event":"(view|click|cart|purchase)",.*\}$/ { exit 1 }' <("$weir" demo events --count 1000)
holds "at a rate" bash -c "a=\$EPOCHREALTIME; '$weir' demo events --rate 200 --count 100 >/dev/null; b=\$EPOCHREALTIME; (( \${b/./} - \${a/./} > 400000 ))"
holds "events into head" bash -c "'$weir' demo events --count 0 | head -1 | grep -q user"
says "demo events --scenario" 0 '"at":"2' -- "$weir" demo events --scenario --count 3
