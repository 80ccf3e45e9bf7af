package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// shopBase is the base of all seeded scenarios.
const shopBase = "shop"

// shell runs muster query.
func (in *instance) shell(args ...string) (outcome, error) {
	var answer, message strings.Builder
	cmd := in.command(append([]string{"query", "--url", "http://" + in.address}, args...)...)
	cmd.Stdout, cmd.Stderr = &answer, &message
	err := cmd.Run()
	o := outcome{status: succeeded, answer: answer.String(), message: message.String()}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		o.status = exit.String()
		return o, in.ctx.Err()
	}
	return o, err
}

func script(base, text string) step {
	return step{text: text, do: func(in *instance) (outcome, error) { return in.shell("--base", base, "--format", "csv", "-c", text) }}
}

// statement sends one statement over HTTP, which takes far less time than starting the program.
func statement(base, text string) step {
	readOnly := strings.HasPrefix(text, "COUNT") || strings.HasPrefix(text, "SELECT")
	return step{text: text, readOnly: readOnly, do: func(in *instance) (outcome, error) {
		return in.request(http.MethodPost, "/v1/query?format=csv&dialect=muster&base="+url.QueryEscape(base), nil, text)
	}}
}

// setUp creates the base. Its statements must succeed, or the scenario would compare two refusals.
func setUp(statements string) step {
	return step{text: statements, do: func(in *instance) (outcome, error) {
		for _, text := range strings.FieldsFunc("CREATE BASE shop;"+statements, func(r rune) bool { return r == ';' }) {
			if in.endpoint != nil {
				text = strings.ReplaceAll(text, receiverPlaceholder, in.endpoint.URL)
			}
			o, err := statement(shopBase, text).do(in)
			if err != nil || o.status != succeeded {
				return o, cmp.Or(err, errors.New(o.message))
			}
		}
		return outcome{status: succeeded}, nil
	}}
}

// postgres does something on a connection of PostgreSQL's protocol.
func (in *instance) postgres(dialect string, do func(*pgconn.PgConn) (answer string, err error)) (outcome, error) {
	cfg, err := pgconn.ParseConfig("postgres://muster@" + in.address + "/" + shopBase + "?sslmode=disable")
	if err != nil {
		return outcome{}, err
	}
	o := outcome{status: succeeded}
	cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { o.message += n.Message + "\n" }
	conn, err := pgconn.ConnectConfig(in.ctx, cfg)
	if err != nil {
		return outcome{}, err
	}
	defer func() { _ = conn.Close(in.ctx) }()
	if dialect != "" {
		err = conn.Exec(in.ctx, "SET muster.dialect = '"+dialect+"'").Close()
	}
	if err == nil {
		o.answer, err = do(conn)
	}
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return outcome{status: refusal.Code, message: o.message + refusal.Message}, nil
	}
	return o, err
}

// load is one file that goes into a table.
type load struct {
	before  string // statements that run first
	table   string
	file    string
	content string
	list    string // of columns, in brackets
	option  string // as WITH has it
	clause  string // AGAIN or ON ERROR SKIP
}

func (l load) statement() string {
	with := ""
	if l.option != "" {
		with = "WITH (" + l.option + ")"
	}
	return fmt.Sprintf("COPY %s FROM '%s' %s %s %s", l.table, l.file, l.list, with, l.clause)
}

// way is a way by which files come in.
type way struct {
	name  string
	lacks func(load) bool // nil if it can express every load
	send  func(*instance, load) (outcome, error)
}

var (
	shellWay    = way{"shell", nil, byShell}
	uploadWay   = way{"upload", nil, byUpload}
	postgresWay = way{"postgres", func(l load) bool { return l.list != "" }, byPostgres}
	batchWay    = way{"batch", func(l load) bool { return l.list+l.option != "" || !strings.HasSuffix(l.file, ".csv") }, byBatch}
)

// byEachWay returns a scenario for each of some ways that can express the loads.
func byEachWay(name, schema string, loads []load, ways ...way) (all []scenario) {
	for _, w := range ways {
		if w.lacks != nil && slices.ContainsFunc(loads, w.lacks) {
			continue
		}
		steps := []step{setUp(schema)}
		for _, l := range loads {
			if l.before != "" {
				steps = append(steps, script(shopBase, l.before))
			}
			steps = append(steps, step{text: l.statement(), do: func(in *instance) (outcome, error) { return w.send(in, l) }})
		}
		all = append(all, scenario{name: name + "/" + w.name, steps: steps})
	}
	return all
}

func byShell(in *instance, l load) (outcome, error) {
	if err := in.writeFile(l.file, l.content); err != nil {
		return outcome{}, err
	}
	return script(shopBase, l.statement()).do(in)
}

func byUpload(in *instance, l load) (outcome, error) {
	o, err := in.request(http.MethodPost, "/v1/bases/shop/copy?statement="+url.QueryEscape(l.statement()), nil, l.content)
	if err != nil || o.status != succeeded {
		return o, err
	}
	return uploadOutcome(o.answer)
}

// uploadOutcome reads the last line of an upload's answer. The others tell its progress.
func uploadOutcome(answer string) (outcome, error) {
	answer = strings.TrimSpace(answer)
	var last struct{ Result, Error record }
	if err := json.Unmarshal([]byte(answer[strings.LastIndexByte(answer, '\n')+1:]), &last); err != nil {
		return outcome{}, err
	}
	o := outcome{status: succeeded, message: last.Error.text("message")}
	if last.Error != nil {
		o.status = "error " + last.Error.text("code")
	}
	for _, key := range slices.Sorted(maps.Keys(last.Result)) {
		line := fmt.Sprintf("%q:%s\n", key, last.Result[key])
		if key == "notes" || key == "message" {
			o.message += line
		} else {
			o.answer += line
		}
	}
	return o, nil
}

func byPostgres(in *instance, l load) (outcome, error) {
	options := "FORMAT csv, HEADER"
	if l.option != "" {
		options += ", " + strings.ReplaceAll(l.option, " =", "")
	}
	if l.clause == again {
		options += ", " + again
	}
	return in.postgres("", func(conn *pgconn.PgConn) (string, error) {
		tag, err := conn.CopyFrom(in.ctx, strings.NewReader(l.content), "COPY "+l.table+" FROM STDIN ("+options+")")
		return tag.String(), err
	})
}

func byBatch(in *instance, l load) (outcome, error) {
	route := "events/" + l.table
	if l.table == "contacts" {
		route = l.table
	}
	return in.request(http.MethodPost, "/v1/bases/shop/"+route, http.Header{"Content-Type": {"text/csv"}}, l.content)
}
