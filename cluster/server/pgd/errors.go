package pgd

import (
	"context"
	"errors"
	"runtime/debug"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/internal/usererror"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// The SQLSTATEs that only this protocol has. diag.StatusOf has all others.
const (
	stateSuccess           = "00000"
	stateWarning           = "01000"
	stateProtocolViolation = "08P01"
	stateBadValue          = "22P02"
	stateBadCopy           = "22P04"
	stateActiveTransaction = "25001"
	stateReadOnly          = "25006"
	stateNoTransaction     = "25P01"
	stateFailedTransaction = "25P02"
	stateNoStatement       = "26000"
	stateNoPortal          = "34000"
	stateNoSavepoint       = "3B001"
	stateNoDatabase        = "3D000"
	statePortalExists      = "42P03"
	stateStatementExists   = "42P05"
	stateWrongState        = "55000"
)

// stateError is an error with an SQLSTATE by which drivers decide what to do.
type stateError struct {
	cause *diag.Error
	state string
}

func (e stateError) Error() string { return e.cause.Error() }
func (e stateError) Unwrap() error { return e.cause }

func invalid(format string, args ...any) *diag.Error {
	return diag.New(diag.Invalid, diag.Span{}, format, args...)
}

func unsupported(format string, args ...any) *diag.Error {
	return diag.New(diag.NotYet, diag.Span{}, format, args...)
}

func violation(format string, args ...any) error {
	return stateError{invalid(format, args...), stateProtocolViolation}
}

var (
	errStopping = diag.New(diag.Unavailable, diag.Span{}, "the server is stopping").WithHint("connect again").Because(diag.Stopping)
	errPanicked = diag.New(diag.Internal, diag.Span{}, "the statement failed by a fault of the server, whose log has the cause")
	// errOtherColumns has PostgreSQL's words, by which drivers know that they should prepare the statement again.
	errOtherColumns = unsupported("cached plan must not change result type").
			WithHint("the answer has other columns than the statement was described with; prepare it again, or cast its parameters")
)

// survive is deferred where a panic would end the process. It makes an error of it.
func (s *Server) survive(err *error) {
	if cause := recover(); cause != nil {
		s.cfg.Logger.Error("a connection of PostgreSQL's protocol panicked", "cause", cause, "stack", string(debug.Stack()))
		*err = errPanicked
	}
}

func hasCode(err error, code diag.Code) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && known.Code == code
}

// classify returns an error as Muster has it, and its SQLSTATE in the connection's dialect.
func (c *conn) classify(err error) (_ *diag.Error, state string) {
	if stated, ok := errors.AsType[stateError](err); ok {
		return stated.cause, stated.state
	}
	known := usererror.Of(err, "statement")
	if errors.Is(err, api.ErrNoBase) {
		return new(*known).WithHint("connect with the base as the database; SHOW BASES lists those there are"), stateNoDatabase
	}
	if known.SQLState != "" && c.settings.dialect == ast.PostgreSQL || known.SQLState == diag.CompletionUnknown {
		return known, known.SQLState
	}
	return known, diag.StatusOf(known.Code, known.Reason).SQLState
}

// field returns a text as a message can hold it.
func field(text string) string {
	return strings.ToValidUTF8(strings.ReplaceAll(text, "\x00", "\ufffd"), "\ufffd")
}

func (c *conn) sendError(severity string, err error) {
	known, state := c.classify(err)
	m := &pgproto3.ErrorResponse{
		Severity: severity, SeverityUnlocalized: severity, Code: state, Message: field(known.Msg), Position: c.position(known.Text, known.Span),
		Hint: field(strings.TrimSpace(known.Hint + "\n" + known.Question.Render())),
	}
	if known == errOtherColumns {
		m.Routine = "RevalidateCachedQuery"
	}
	m.Detail = strings.TrimSpace(field(known.Detail) + " " + c.tx.whatStays())
	c.send(m)
}

// position returns where a place in a statement is in the text that the client sent, in letters from 1; 0 if it is not there.
func (c *conn) position(statement string, at diag.Span) int32 {
	offset := strings.Index(c.text[c.textAt:], statement)
	if statement == "" || offset < 0 || at == (diag.Span{}) {
		return 0
	}
	return int32(utf8.RuneCountInString(c.text[:min(c.textAt+offset+at.Start, len(c.text))])) + 1
}

// notice tells the client something that is no error.
func (c *conn) notice(message string) {
	if c.settings.quiet < quietNotices {
		c.send(&pgproto3.NoticeResponse{Severity: "NOTICE", SeverityUnlocalized: "NOTICE", Code: stateSuccess, Message: field(message)})
	}
}

// warn tells the client of something that it may not have meant. The warning's place is in the statement.
func (c *conn) warn(statement string, w diag.Warning) {
	if c.settings.quiet < quietWarnings {
		c.send(&pgproto3.NoticeResponse{
			Severity: "WARNING", SeverityUnlocalized: "WARNING", Code: stateWarning, Message: field(w.Msg), Hint: field(w.Hint), Position: c.position(statement, w.Span),
		})
	}
}

// observe counts a request that has ended, and logs its failure. The route is the name of a message.
func (c *conn) observe(ctx context.Context, route string, err error) {
	state := stateSuccess
	if err != nil {
		var known *diag.Error
		known, state = c.classify(err)
		failure := telemetry.Failure{Code: known.Code, Reason: known.Reason}
		c.service.Traffic().Failures.Add(failure, 1)
		if failure.OfServer() || known.Code == diag.RateLimited {
			c.server.failures.Log(ctx, "request failed", failure, "client", c.client, "route", route)
		}
	}
	c.service.Traffic().Requests.Add(telemetry.Request{Protocol: "postgres", Route: route, Status: state}, 1)
}
