# Unusual input is interpreted as intended, or rejected with an explanation. Sourced by tests/console/cli/run.
# shellcheck shell=bash disable=SC2154

typed() {  # OPTIONS...: the broker's address
  local at=("$@")
  "$weir" topic create typed one three "${at[@]}" >/dev/null
  "$weir" topic alter three --partitions 3 "${at[@]}" >/dev/null
  says "an option of a topic twice" 2 "retention.ms was specified twice" -- "$weir" config set topic typed retention.ms=1 retention.ms=2 "${at[@]}"
  printf '\xef\xbb\xbfa=1\r\nb=2\r\n\r\n' >windows.txt
  printf 'a=1\n' | iconv -t UTF-16 >utf16.txt
  printf '{"value":"c"}\n\n{"value":"d"}\n\n' >blank.jsonl
  holds "a file from Windows" "$weir" produce typed windows.txt -k = "${at[@]}"
  holds "empty lines between objects" "$weir" produce typed blank.jsonl --input json "${at[@]}"
  gives "no BOM in a key, no CR in a value" $'[a|1]\n[b|2]\n[|c]\n[|d]' "$weir" consume typed --format '[%k|%v]\n' "${at[@]}"
  says "UTF-16" 1 "line 1 of utf16.txt: UTF-16 input is not supported" "iconv" -- "$weir" produce typed utf16.txt "${at[@]}"
  says "a missing file after an existing one" 1 "cannot read nowhere: No such file" -- "$weir" produce typed windows.txt nowhere "${at[@]}"
  printf '{"value":1}\n{"sensor":"a","value":21.5}\n' >sensors.jsonl
  says "an object with an unknown field" 2 'line 2 of sensors.jsonl: unknown field "sensor" in a record' "use --input lines" "1 record before it was stored" \
    -- "$weir" produce typed sensors.jsonl --input json "${at[@]}"
  printf '{"value":1,"timestamp":1764000000}\n{"value":2,"timestamp":1764000000}\n' >seconds.jsonl
  "$weir" config set topic typed retention.ms=604800000 "${at[@]}" >out
  says "seconds for milliseconds" 0 "warning: line 1 of seconds.jsonl: its timestamp 1764000000 is 1970-01-21" "retention is 7 days" "did you mean 1764000000000" \
    -- "$weir" produce typed seconds.jsonl --input json "${at[@]}"
  cp out warned
  holds "the warning is printed once" bash -c "(( \$(grep -c warning warned) == 1 ))"
  { seq 10; head -c 2000000 /dev/urandom | base64 -w0; echo; seq 12 2000; } >large.txt
  says "a record that is too large" 1 "line 11 of large.txt: one-0: " "max.message.bytes" "10 records before it were stored, and none after it; the remaining input is: tail -n +11 large.txt" \
    -- "$weir" produce one large.txt "${at[@]}"
  gives "the reported records are stored" "$(seq 10)" "$weir" consume one "${at[@]}"
  says "a record that is too large, among partitions" 1 "line 11 of large.txt: three-" "stored: 1,999 records; not stored: lines 11 of large.txt" \
    -- "$weir" produce three large.txt "${at[@]}"
  says "a pattern for topics" 1 'topic "t*" does not exist' "matched literally" "nothing was deleted" -- "$weir" topic delete 't*' "${at[@]}"
  says "one of the topics does not exist" 1 'topic "onne" does not exist' 'did you mean "one"' "nothing was deleted" -- "$weir" topic delete typed onne "${at[@]}"
  says "the other topics are not deleted" 0 "topic typed" -- "$weir" topic describe typed "${at[@]}"
  says "an existing topic among new ones" 1 "already exists" -- "$weir" topic create another typed "${at[@]}"
  says "no topic is created" 1 'topic "another" does not exist' -- "$weir" topic describe another "${at[@]}"
  "$weir" consume one -G behind --max 2 "${at[@]}" >out 2>&1
  "$weir" topic delete-records one --before 5 "${at[@]}" >out
  says "lag excludes deleted records" 0 '"committed":2' '"lag":5' -- "$weir" group describe behind --json "${at[@]}"
  says "a group skips deleted records" 0 "weir: one-0: records 2 to 4 were deleted before they were read" -- "$weir" consume one -G behind --max 1 "${at[@]}"
  says "a timestamp given as an offset" 2 "did you mean @1797565654467" "nothing was changed" -- "$weir" group reset behind --to-offset 1797565654467 "${at[@]}"
  says "clean up the topics" 0 "deleted topic one" -- "$weir" topic delete one three typed "${at[@]}"
  "$weir" group delete behind nobody "${at[@]}" >out
}
