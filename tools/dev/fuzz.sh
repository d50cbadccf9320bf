# The command ./dev fuzz. ./dev sources this file, which uses its functions.

fuzz_targets() { find src/weir tests -name '*_fuzz.cc' -printf '%f\n' | sed 's/_fuzz\.cc$//' | sort; }

# The size limit of each fuzzer's corpus in the repository. The total stays below a megabyte.
kept_bytes_max=$((96 << 10))

# fuzz_one TARGET LIMIT: runs libFuzzer, starting from the saved corpus. LIMIT is a libFuzzer option.
fuzz_one() {
  local target="$1" limit="$2" corpus="build/fuzz/corpus/$1"
  mkdir -p "$corpus"
  [[ ! -f "tests/fuzz/corpus/$target.corpus" ]] || build/fuzz/tests/fuzz/weir_fuzz_replay --unpack "tests/fuzz/corpus/$target.corpus" "$corpus"
  say "fuzz $target with $limit; new inputs go to $corpus"
  "$(find build/fuzz -name "weir_fuzz_$target" -type f -perm -u+x | head -1)" "$limit" -timeout=10 -rss_limit_mb=1024 \
    -artifact_prefix="build/fuzz/" -print_final_stats=1 "$corpus"
}

# fuzz_keep TARGET: saves a minimal set of inputs with the same coverage.
fuzz_keep() {
  local target="$1" corpus="build/fuzz/corpus/$1" least="build/fuzz/least/$1"
  [[ -d "$corpus" ]] || die "$target has no corpus yet; run ./dev fuzz $target"
  rm -rf "$least"
  mkdir -p "$least" tests/fuzz/corpus
  "$(find build/fuzz -name "weir_fuzz_$target" -type f -perm -u+x | head -1)" -merge=1 -rss_limit_mb=1024 "$least" "$corpus" >"$least.log" 2>&1 ||
    { tail -20 "$least.log"; die "cannot minimize the corpus of $target"; }
  build/fuzz/tests/fuzz/weir_fuzz_replay --pack "$least" "tests/fuzz/corpus/$target.corpus" "$kept_bytes_max"
}

verb_fuzz() {
  local target="" limit=60 word
  local -a targets
  while (($#)); do
    case "$1" in
      --runs) limit="-runs=${2:-}"; shift ;;
      --keep) limit=keep ;;
      [0-9]*) limit="$1" ;;
      *) target="$1" ;;
    esac
    shift
  done
  mapfile -t targets < <(fuzz_targets)
  if [[ -z "$target" && "$limit" == 60 ]]; then
    say "fuzzers: ${targets[*]}"
    return
  fi
  [[ -z "$target" ]] || printf '%s\n' "${targets[@]}" | grep -qxF -- "$target" || die "unknown fuzzer \"$target\"; available fuzzers: ${targets[*]}"
  [[ "$limit" =~ ^(keep|[0-9]+|-runs=[0-9]+)$ ]] || die "\"$limit\" is not a number of seconds, --runs N or --keep"
  [[ ! "$limit" =~ ^[0-9]+$ ]] || limit="-max_total_time=$limit"
  [[ -z "$target" ]] || targets=("$target")
  need_for_preset fuzz
  build fuzz weir_fuzz_replay "${targets[@]/#/weir_fuzz_}"
  for word in "${targets[@]}"; do
    if [[ "$limit" == keep ]]; then fuzz_keep "$word"; else fuzz_one "$word" "$limit"; fi
  done
}
