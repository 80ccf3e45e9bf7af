package pgd

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgcatalog"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// statement is a text of which it is known who carries it out: the connection, the evaluator of the catalog, or else the service.
type statement struct {
	text string // of a COPY TO or a DECLARE, that of its query
	verb string // its first word in lower case, or that of the write which follows WITH
	// dialect is that of the connection when the text came. A prepared statement keeps it, as the client knows its columns.
	dialect          ast.Dialect
	dialectIsDefault bool

	command *command
	show    string // the name of a setting, or all
	catalog *pgcatalog.Query
	copy    *copyStatement
	outline api.Outline
	locks   bool // it ended with FOR UPDATE, which text lacks

	declares *declaration // the statement is a DECLARE, and the other fields are those of its query
	moves    *movement

	// These belong to a statement that Parse has prepared.
	whole      string // as the client sent it
	paramNames []string
	paramTypes []pgvalue.OID
	atFloat    []bool           // for each parameter: its place is that of a FLOAT; nil until that is known
	described  []pgvalue.Column // what the client was last told of its answer
	counted    bool             // its next execution was counted against the caller's rate when it was parsed
	size       int64
}

// refused are PostgreSQL's statements that Muster's parser would misread, and those of Muster that do not fit the protocol.
var refused = map[string]string{
	"watch":   "watch over HTTP or Flight SQL, or create a trigger",
	"listen":  "WATCH SEGMENT over HTTP or Flight SQL tells who enters and leaves a segment",
	"use":     "connect with the base as the database; in psql, \\connect does",
	"prepare": "let the driver prepare the statement, with $1 for a parameter",
}

// read finds out what a statement is. Unless thorough is set, a query is left for the service to parse, which may know it by its text.
func (c *conn) read(text string, thorough bool) (_ *statement, err error) {
	s := pglex.New(text)
	st := &statement{text: text, verb: s.Token.Text, dialect: c.settings.dialect, dialectIsDefault: c.settings.values[dialectSetting] == ""}
	if s.Token.Kind != pglex.Word {
		st.verb = ""
	}
	st.verb = cmp.Or(writeAfterWith(text), st.verb)
	switch parse := commands[st.verb]; {
	case refused[st.verb] != "":
		return nil, unsupported("%s is not supported over PostgreSQL's protocol", strings.ToUpper(st.verb)).WithHint("%s", refused[st.verb])
	case parse != nil:
		st.command, err = readCommand(s, parse)
		return st, err
	case st.verb == "declare":
		return c.readDeclare(s, text)
	case st.verb == "fetch", st.verb == "move":
		st.moves, err = readMovement(s)
		return st, err
	case st.verb == "show":
		if st.show = c.settingShown(s); st.show != "" {
			return st, nil
		}
	case st.verb == "copy":
		if st.copy, err = readCopy(text); err != nil {
			return nil, err
		} else if st.copy != nil {
			return c.readCopied(st, thorough)
		}
	case ofCatalog(text):
		st.catalog, err = pgcatalog.Parse(text, st.dialect)
		if !errors.Is(err, pgcatalog.ErrNeedsService) {
			return st, err
		}
		st.dialect = ast.PostgreSQL // which a SELECT without a table always has
		thorough = true
	}
	if st.verb == "select" || st.verb == "with" {
		st.text, err = withoutLockingClause(text)
		if err != nil {
			return nil, err
		}
		st.locks = len(st.text) < len(text)
	}
	if st.outline.Rows = true; thorough || st.verb != "select" && st.verb != "count" {
		st.outline, err = c.session.OutlineOf(c.ctx, api.Request{Base: c.base, Text: st.text, Dialect: st.dialect})
	}
	return st, err
}

func ofCatalog(text string) bool {
	isQuery := slices.ContainsFunc([]string{"select", "with", "values", "("}, pglex.New(text).Token.Is) && writeAfterWith(text) == ""
	return isQuery && len(text) <= lex.MaxStatement && pgcatalog.Claims(text)
}

// writeAfterWith returns insert, update or delete if a text is WITH and such a statement, and otherwise "".
func writeAfterWith(text string) string {
	s := pglex.New(text)
	if !s.Take("with") {
		return ""
	}
	depth := 0
	for s.Token.Kind != pglex.End {
		t := s.Next()
		if t.Is("(") {
			depth++
		}
		if !t.Is(")") {
			continue
		}
		depth--
		if depth > 0 || s.Token.Is(",") || s.Token.Is("as") { // AS follows the names of columns
			continue
		}
		if slices.ContainsFunc([]string{"insert", "update", "delete"}, s.Token.Is) {
			return s.Token.Text
		}
		break
	}
	return ""
}

// readCopied gives a COPY TO what its query needs to run.
func (c *conn) readCopied(st *statement, thorough bool) (*statement, error) {
	if st.copy.in {
		return st, nil
	}
	errNoRows := invalid("COPY takes a statement that answers rows")
	if pglex.New(st.copy.query).Token.Is("copy") {
		return nil, errNoRows
	}
	query, err := c.read(st.copy.query, thorough)
	if err != nil {
		return nil, err
	}
	if !query.isQuery() {
		return nil, errNoRows
	}
	query.copy = st.copy
	return query, nil
}

// ofService says whether the service carries out the statement.
func (st *statement) ofService() bool {
	return st.isRequest() && st.catalog == nil && !st.copiesIn()
}

// isRequest says whether the statement needs the caller's session, and counts against its rate.
func (st *statement) isRequest() bool {
	return st.text != "" && st.command == nil && st.show == "" && st.moves == nil
}

// isQuery says whether the statement only answers rows, which it finds itself.
func (st *statement) isQuery() bool { return st.hasRows() && !st.changes() && st.moves == nil }

func (st *statement) copiesIn() bool { return st.copy != nil && st.copy.in }

func (st *statement) changes() bool {
	return st.copiesIn() || st.ofService() && (!st.outline.Rows || st.outline.Returning)
}

// hasRows says whether the client gets rows. A new secret is one, as a notice is easily lost.
func (st *statement) hasRows() bool {
	if st.moves != nil {
		return !st.moves.discards
	}
	return st.copy == nil && st.declares == nil && (st.show != "" || st.catalog != nil || st.outline.Rows || st.outline.Secret)
}

// admit returns the session in which a statement is to run, and counts it against the caller's rate. It is nil for one that is no request.
func (c *conn) admit(st *statement) (*api.Session, error) {
	if !st.isRequest() {
		return nil, nil
	}
	counted := st.counted
	st.counted = false
	return c.identify(!counted)
}

// tag returns what CommandComplete says of a statement that answers no rows. Drivers find a count only behind PostgreSQL's own verbs.
func (st *statement) tag(changed int64) string {
	count := strconv.FormatInt(changed, 10)
	switch st.verb {
	case "insert", "track":
		return "INSERT 0 " + count
	case "update", "upsert", "merge":
		return "UPDATE " + count
	case "delete":
		return "DELETE " + count
	}
	return strings.ToUpper(st.verb)
}
