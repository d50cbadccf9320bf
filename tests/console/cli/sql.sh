# weir sql: results, output formats and errors. Sourced by tests/console/cli/run.
# shellcheck shell=bash disable=SC2154

asked() {  # LOG: the log of a running broker
  local server sql
  server=$(grep -Eo 'SQL localhost:[0-9]+' "$1" | cut -d' ' -f2)
  sql=("$weir" sql --server "$server")
  gives "tab-separated rows" $'1\t\\N\ta\\tb' "${sql[@]}" -c "SELECT 1 AS one, NULL::text AS none, 'a	b' AS tab"
  gives "rows as CSV" $'one,two\n1,"a,b"' "${sql[@]}" --format csv -c "SELECT 1 AS one, 'a,b' AS two"
  gives "rows as JSON" $'{"one":1,"two":"a"}\n{"three":true}' "${sql[@]}" --json -c "SELECT 1 AS one, 'a' AS two; SELECT true AS three"
  gives "a table" $' one | two\n-----+-----\n   1 | a\n(1 row)' "${sql[@]}" --format table -c "SELECT 1 AS one, 'a' AS two"
  says "an error with its position" 1 'weir: column "x" does not exist (42703)' "line 1: SELECT x" "^" -- "${sql[@]}" -c "SELECT x; SELECT 1"
  printf '\xef\xbb\xbf-- from Windows\r\nCREATE SOURCE typed_events (price numeric(10,2))\r\n  WITH (topic = %s, format = %s);\r\n\\i views.sql\r\n' "'typed'" "'json'" >windows.sql
  printf 'CREATE VIEW cheap AS SELECT price FROM typed_events;\n\nCREATE VIEW dear AS SELECT prise FROM typed_events;\n' >views.sql
  says "a file that runs a file, with the line of its error" 1 'weir: views.sql: column "prise" does not exist' "line 3: CREATE VIEW dear" \
    -- "${sql[@]}" -f windows.sql
  printf '\\timing\nSELECT 1;\n\nSELECT nothing;\n' | iconv -t UTF-16 >wide.sql
  says "UTF-16, and the line of a query" 1 'weir: wide.sql: column "nothing" does not exist' "line 4: SELECT nothing" -- "${sql[@]}" -f wide.sql
  gives "consecutive CREATE statements are atomic" typed_events "${sql[@]}" -c 'SHOW VIEWS; SHOW SOURCES'
  ((++checks))
  [[ "$("${sql[@]}" <<<'SELECT 2; SELECT 3')" == $'2\n3' ]] || failed "standard input is a script"
  says "a query without -c" 2 "pass statements with -c" -- "$weir" sql "SELECT 1"
  says "a misspelled subcommand" 2 'unknown command "weir sql laod"; did you mean load' -- "$weir" sql laod
  says "an invalid format" 2 'invalid value "xml" for --format: expected one of table' -- "${sql[@]}" --format xml -c "SELECT 1"
  says "a missing SQL file" 1 "cannot read nowhere.sql" -- "${sql[@]}" -f nowhere.sql
  says "Kafka's port" 1 "localhost:$port did not respond" "--server HOST:PORT" -- "$weir" sql --server "localhost:$port" -c "SELECT 1"
  full "${sql[@]}" -c "SELECT 1"
  holds "a closed pipe" bash -o pipefail -c "seq -f 'SELECT %g;' 1000 | '$weir' sql --server $server | head -1"
  mkdir -p person
  holds "at a terminal" python3 "$here/terminal.py" "$weir" "$server" "$dir/person"
  "${sql[@]}" -c "DROP SOURCE typed_events CASCADE" >out
}
