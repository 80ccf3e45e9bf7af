package httpd

import (
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/internal/plain"
	"github.com/musterdb/muster/cluster/internal/usererror"
	"github.com/musterdb/muster/query/diag"
)

// Problem is an error as it leaves by HTTP.
type Problem struct {
	Code     diag.Code   `json:"code"`
	Reason   diag.Reason `json:"reason,omitempty"` // more exactly than the code, where that matters to a program
	Message  string      `json:"message"`
	Hint     string      `json:"hint,omitempty"`
	Line     int         `json:"line,omitempty"`   // 1-based, in the statement
	Column   int         `json:"column,omitempty"` // 1-based, in characters
	Start    *int        `json:"start,omitempty"`  // with End the range in bytes; only /v1/check tells it
	End      *int        `json:"end,omitempty"`
	Rendered string      `json:"rendered,omitempty"` // message, the line with a caret, hint, answers
	// Question is set if the input can be read in several ways.
	Question *diag.Question `json:"question,omitempty"`
	// Plain and Advice are as in a Warning.
	Plain  *plain.Words `json:"plain,omitempty"`
	Advice *diag.Advice `json:"advice,omitempty"`
}

// ProblemOf returns an error's form.
func ProblemOf(err error) Problem {
	known := usererror.Of(err, "request")
	line, column := known.Position()
	return Problem{
		Code: known.Code, Reason: known.Reason, Message: known.Msg, Hint: known.Hint, Line: line, Column: column, Rendered: known.Render(),
		Question: known.Question, Plain: plainWordsOf(known), Advice: adviceIfAny(known.Advice),
	}
}

// tooManyRequests is the plain form of all refusals for load. To word each would cost more than the answer that it replaces, and
// so deepen an overload.
var tooManyRequests = &plain.Words{Message: "the server has more requests than it can take now", Hint: "try again in a moment"}

func plainWordsOf(e *diag.Error) *plain.Words {
	if e.Plain == "" && (e.Reason == diag.Overloaded || e.Code == diag.RateLimited) {
		return tooManyRequests
	}
	return plain.Of(e.Msg, e.Hint, e.Plain)
}

// status returns the HTTP status of an error.
func (p Problem) status() int {
	if p.Reason == intake.KeyReused { // as the IETF's draft for Idempotency-Key has it
		return http.StatusUnprocessableEntity
	}
	return diag.StatusOf(p.Code, p.Reason).HTTP
}

// fail answers with an error, if nothing was answered yet.
func fail(w http.ResponseWriter, err error) {
	p := ProblemOf(err)
	if known, ok := errors.AsType[*diag.Error](err); ok && known.RetryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(math.Ceil(known.RetryAfter.Seconds()))))
	}
	status := p.status()
	if errors.As(err, new(codingError)) {
		status = http.StatusUnsupportedMediaType
		w.Header().Set("Accept-Encoding", "gzip, zstd")
	}
	writeProblem(w, status, p)
}

// codingError is an error about how a body is packed.
type codingError struct{ error }

// Unwrap returns what the client is told.
func (e codingError) Unwrap() error { return e.error }

func refuse(w http.ResponseWriter, status int, msg, hint string) {
	p := ProblemOf(diag.New(diag.Invalid, diag.Span{}, "%s", msg).WithHint("%s", hint))
	writeProblem(w, status, p)
}

const (
	jsonMedia    = "application/json"
	problemMedia = "application/problem+json"
)

// plainError is an error as application/json.
type plainError struct {
	Error Problem `json:"error"`
}

// problemDetails is an error as RFC 9457 has it, with the extensions error and code.
type problemDetails struct {
	Error  Problem   `json:"error"`
	Type   string    `json:"type"`
	Title  string    `json:"title"`
	Status int       `json:"status"`
	Detail string    `json:"detail"`
	Code   diag.Code `json:"code"`
}

func writeProblem(w http.ResponseWriter, status int, p Problem) {
	if isShed(p.Reason) {
		closeIfCrowded(w)
	}
	outcomeOf(w).failure = p.failure()
	if status == http.StatusUnauthorized {
		w.Header()["Www-Authenticate"] = []string{`Bearer realm="Muster"`, `Basic realm="Muster", charset="UTF-8"`}
	}
	r := requestOf(w)
	if p.mayPass() && fromEventSource(r) {
		writeErrorEvent(w, p)
		return
	}
	if p.Reason == diag.OutcomeUnknown && !takesEffectOnce(r) {
		w.Header()["Retry-After"] = nil // libraries take the header as leave to send a POST again
	}
	if !asksForProblems(r) {
		writeJSON(w, status, plainError{p})
		return
	}
	title := capital(strings.ToLower(strings.ReplaceAll(string(p.Code), "_", " ")))
	writeAs(problemMedia, w, status, problemDetails{p, "urn:muster:error:" + string(p.Code), title, status, p.Message, p.Code})
}

func writeJSON(w http.ResponseWriter, status int, v any) { writeAs(jsonMedia, w, status, v) }

func writeAs(media string, w http.ResponseWriter, status int, v any) {
	if _, decided := w.Header()["Retry-After"]; !decided && (status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests) {
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("Content-Type", media)
	w.WriteHeader(status)
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v) // the client is gone: nothing is left to tell it
}

// mustJSON encodes plain data, which cannot fail.
func mustJSON(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}
