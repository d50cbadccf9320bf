// pgx:  pgx HOST PORT. Prints the results as JSON.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

const long = "SELECT sum(a + b + c) FROM generate_series(1, 9999) a, generate_series(1, 9999) b, generate_series(1, 9999) c"

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func connect(mode string) *pgx.Conn {
	session, err := pgx.Connect(context.Background(),
		fmt.Sprintf("postgres://me@%s:%s/weir?sslmode=prefer&default_query_exec_mode=%s", os.Args[1], os.Args[2], mode))
	check(err)
	return session
}

func stateOf(ctx context.Context, session *pgx.Conn, sql string) string {
	var known *pgconn.PgError
	if _, err := session.Exec(ctx, sql); errors.As(err, &known) {
		return known.Code
	} else if err != nil {
		return err.Error()
	}
	return "none"
}

// In every pgx mode: prepared and binary, described each time, or interpolated.
func ask(mode string) map[string]any {
	ctx := context.Background()
	session := connect(mode)
	defer session.Close(ctx)
	answers := map[string]any{}
	rows, err := session.Query(ctx, "SELECT small, whole, big, float, words, yes, nothing, day, local, moment, document, numbers, texts FROM every_type")
	check(err)
	every, err := pgx.CollectOneRow(rows, pgx.RowToMap)
	check(err)
	answers["every type"] = every
	var exact, price string
	check(session.QueryRow(ctx, "SELECT exact::text, price::text FROM every_type").Scan(&exact, &price))
	answers["decimals"] = []string{exact, price}
	rows, err = session.Query(ctx, "SELECT customer FROM per_customer WHERE sales >= $1 AND last_sale > $2 AND customer <> $3 ORDER BY 1",
		2, time.Date(2026, 3, 29, 7, 30, 0, 0, time.UTC), "bob")
	check(err)
	customers, err := pgx.CollectRows(rows, pgx.RowTo[string])
	check(err)
	answers["parameters"] = customers
	block, err := session.Begin(ctx)
	check(err)
	answers["aborted"] = []string{stateOf(ctx, session, "SELECT 1 / 0"), stateOf(ctx, session, "SELECT 1")}
	check(block.Rollback(ctx))
	return answers
}

func main() {
	ctx := context.Background()
	answers := map[string]any{}
	for _, mode := range []string{"cache_statement", "cache_describe", "describe_exec", "exec", "simple_protocol"} {
		answers[mode] = ask(mode)
	}
	session := connect("cache_statement")
	var copied bytes.Buffer
	_, err := session.PgConn().CopyTo(ctx, &copied, "COPY (SELECT customer, worth FROM per_customer ORDER BY 1) TO STDOUT")
	check(err)
	answers["copy"] = copied.String()
	batch := &pgx.Batch{}
	for number := 0; number < 3; number++ {
		batch.Queue("SELECT $1::int * 2", number)
	}
	results := session.SendBatch(ctx, batch)
	doubled := make([]int, 3)
	for i := range doubled {
		check(results.QueryRow().Scan(&doubled[i]))
	}
	check(results.Close())
	answers["batch"] = doubled
	over := make(chan struct{})
	go func() {
		for {
			select {
			case <-over:
				return
			case <-time.After(200 * time.Millisecond):
				_ = session.PgConn().CancelRequest(ctx)
			}
		}
	}()
	answers["cancelled"] = stateOf(ctx, session, long)
	close(over)
	var count int
	check(session.QueryRow(ctx, "SELECT count(*) FROM sales").Scan(&count))
	answers["afterwards"] = count
	check(json.NewEncoder(os.Stdout).Encode(answers))
}
