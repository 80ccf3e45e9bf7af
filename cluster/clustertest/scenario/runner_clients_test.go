package scenario

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/server/pgd"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
)

func (c *call) nodeIndex() int { return c.number("node", 1) - 1 }

func (c *call) url() string { return c.servers.ports[c.nodeIndex()].url }

func (c *call) secret(name string) string {
	if name == "" {
		return ""
	}
	secret, exists := c.secrets.Load(name)
	if !exists {
		c.t.Fatalf("line %d: the script has created no source or token %s", c.line, name)
	}
	return secret.(string)
}

func (c *call) client() *client.Client {
	opened, err := client.Open(client.Config{URL: c.url(), Transport: c.transport, Token: c.secret(c.options["token"])})
	c.check(err)
	return opened
}

// printNotes prints what is said beside the rows only on demand, so that a new wording changes few scripts.
func (c *call) printNotes(notes ...string) {
	if c.options["show"] == "notes" {
		c.println(strings.Join(notes, "\n"))
	}
}

// printQuestion prints the data of a question, which may be nil, without its prose.
func (c *call) printQuestion(q *diag.Question) {
	if q == nil {
		return
	}
	c.println(fmt.Sprintf("question: %s rows=%v columns=%v", q.Code, q.Rows, q.Columns))
	for _, a := range q.Answers {
		how := a.Statement
		if a.Options != "" {
			how = strings.TrimSpace(how + " +(" + a.Options + ")")
		}
		c.println("  "+a.Name+":", how)
	}
}

func (c *call) printError(err error) {
	if remote, ok := errors.AsType[*client.ServerError](err); ok {
		c.println("error:", remote.Message)
		c.printNotes(remote.Hint)
		c.printQuestion(remote.Question)
	} else if local, ok := errors.AsType[*diag.Error](err); ok {
		c.println("error:", local.Msg)
		c.printNotes(local.Hint)
		c.printQuestion(local.Question)
	} else if postgres, ok := errors.AsType[*pgconn.PgError](err); ok {
		c.println("error:", postgres.Message)
		c.println(postgres.Detail)
	} else {
		c.println("error:", err)
	}
}

func (c *call) sql() error {
	for part := range parse.Script(c.expand(c.input)) {
		if err := c.statement(part.Text); err != nil {
			c.printError(err)
		}
	}
	return nil
}

type noProgress struct{}

func (noProgress) Update(_, _, _ int64) {}
func (noProgress) Done()                {}

// loadSpeed is the part of a load's report that differs between runs.
var loadSpeed = regexp.MustCompile(` \([^()]* rows/s\)`)

// statement reads and writes files on the client's side, as the shell does.
func (c *call) statement(text string) error {
	parsed, err := parse.Statement(text)
	if err != nil {
		return err
	}
	cfg := load.Config{Client: c.client(), Base: c.base(), Text: text, Progress: noProgress{}}
	switch stmt := parsed.(type) {
	case *ast.CopyFrom:
		cfg.Stmt = stmt
		report, err := load.Copy(c.t.Context(), cfg)
		if report != nil {
			c.printNotes(loadSpeed.ReplaceAllString(report.String(), ""))
		}
		return err
	case *ast.CopyTo:
		_, warnings, err := load.Export(c.t.Context(), cfg.Client, client.Statement{Base: cfg.Base, Text: text}, stmt)
		c.printNotes(warnings...)
		return err
	case *ast.Subscription:
		if stmt.File != nil {
			return c.loadChoices(cfg, stmt)
		}
	}
	return c.query(text)
}

func (c *call) loadChoices(cfg load.Config, stmt *ast.Subscription) error {
	report, err := load.Choices(c.t.Context(), cfg, stmt, func(part *ast.Subscription) (string, []string, error) {
		answer, err := cfg.Client.Query(c.t.Context(), cfg.Base, print.Stmt(part), "csv")
		if err != nil {
			return "", nil, err
		}
		return answer.Message, answer.Warnings(), answer.Body.Close()
	})
	if err != nil {
		return err
	}
	c.printNotes(report.Message)
	c.printNotes(report.Notes...)
	return nil
}

var (
	secretOwner     = regexp.MustCompile(`(?:SOURCE|TOKEN) (\w+)`)
	secretInMessage = regexp.MustCompile(`ms[kt]_\w+`)
)

func (c *call) query(text string) error {
	answer, err := c.client().Query(c.t.Context(), c.base(), text, "csv")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	c.printNotes(answer.Warnings()...)
	if answer.Message == "" {
		return c.printRows(answer.Body)
	}
	owner := secretOwner.FindStringSubmatch(text)
	secret := secretInMessage.FindString(answer.Message)
	if owner != nil && secret != "" {
		c.secrets.Store(owner[1], secret)
	}
	c.printNotes(answer.Message)
	return nil
}

func (c *call) printRows(body io.Reader) error {
	text, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	// A row of one null is an empty line, which the reader of CSV would skip.
	lines := slices.Collect(strings.Lines(string(text)))
	for i, line := range lines {
		if strings.TrimRight(line, "\r\n") == "" {
			lines[i] = "\"\"\n"
		}
	}
	records, err := csv.NewReader(strings.NewReader(strings.Join(lines, ""))).ReadAll()
	if err != nil {
		return err
	}
	for _, record := range records[1:] {
		cells, err := c.chosenCells(records[0], record)
		if err != nil {
			return err
		}
		c.printRow(cells)
	}
	return nil
}

func (c *call) chosenCells(names, record []string) (cells []string, _ error) {
	if c.options["columns"] == "" {
		return record, nil
	}
	for name := range strings.SplitSeq(c.options["columns"], ",") {
		i := slices.Index(names, name)
		if i < 0 {
			return nil, fmt.Errorf("the answer has no column %s", name)
		}
		cells = append(cells, record[i])
	}
	return cells, nil
}

func (c *call) printRow(cells []string) {
	for i, cell := range cells {
		cells[i] = cmp.Or(cell, "-")
	}
	c.println(strings.Join(cells, " | "))
}

// psql sends statements over PostgreSQL's protocol.
func (c *call) psql() error {
	network := fixture.NetworkOf(c.t)
	listener, err := network.Listen()
	c.check(err)
	server := pgd.New(pgd.Config{Dialect: c.options["dialect"]})
	service := c.servers.cluster.Service(c.nodeIndex())
	server.Open(service)
	go server.Serve(listener)
	defer server.Stop(0)
	cfg, err := pgconn.ParseConfig(fmt.Sprintf("postgres://script@%s/%s?sslmode=disable", listener.Addr(), c.base()))
	c.check(err)
	cfg.DialFunc = network.DialContext
	cfg.Password = c.secret(c.options["token"])
	if cfg.Password == "" && service.WantsCredentials(c.t.Context()) {
		name := fmt.Sprint("psql_", c.line)
		cfg.Password = protocol.SecretOf(c.administer(service, "CREATE TOKEN "+name+" ROLES admin ON *"))
		defer c.administer(service, "DROP TOKEN "+name)
	}
	conn, err := pgconn.ConnectConfig(c.t.Context(), cfg)
	if err != nil {
		return err
	}
	defer conn.Close(c.t.Context())
	for part := range parse.Script(c.expand(c.input)) {
		result := conn.ExecParams(c.t.Context(), part.Text, nil, nil, nil, nil).Read()
		for _, row := range result.Rows {
			var cells []string
			for _, cell := range row {
				cells = append(cells, string(cell))
			}
			c.printRow(cells)
		}
		if result.Err != nil {
			c.printError(result.Err)
		}
	}
	return nil
}

// administer runs a statement past the protocols, and returns its message.
func (c *call) administer(service *api.Service, statement string) string {
	var answer messageSink
	_, err := service.Local().Query(c.t.Context(), api.Request{Text: statement}, &answer)
	c.check(err)
	return answer.message
}

// messageSink keeps the message of a statement without rows.
type messageSink struct {
	api.Sink
	message string
}

func (s *messageSink) Message(text string) error {
	s.message = text
	return nil
}

func (c *call) request() error {
	header := http.Header{}
	if key := c.options["key"]; key != "" {
		header.Set("Idempotency-Key", key)
	}
	status, body, err := c.send(c.words[0], c.words[1], c.options["token"], header)
	if err == nil {
		c.println(status, body)
	}
	return err
}

func (c *call) webhook() error {
	source := c.words[0]
	header := http.Header{}
	if topic := c.options["topic"]; topic != "" {
		header.Set("X-Shopify-Topic", topic)
		header.Set("X-Shopify-Triggered-At", c.expand(cmp.Or(c.options["at"], "${now}")))
	}
	status, body, err := c.send(http.MethodPost, cmp.Or(c.options["path"], "/v1/sources/"+source), source, header)
	if err == nil && status != http.StatusOK {
		c.println(status, body)
	}
	return err
}

func (c *call) send(method, path, login string, header http.Header) (status int, body string, _ error) {
	r, err := http.NewRequestWithContext(c.t.Context(), method, c.url()+path, strings.NewReader(c.expand(c.input)))
	c.check(err)
	r.Header = header
	r.Header.Set("Content-Type", cmp.Or(c.options["type"], "application/json"))
	if login != "" {
		r.Header.Set("Authorization", "Bearer "+c.secret(login))
	}
	response, err := c.transport.RoundTrip(r)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), err
}
