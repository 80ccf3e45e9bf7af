package httpd

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/internal/plain"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/english"
	"github.com/musterdb/muster/query/tree"
)

type completeRequest struct {
	Text   string `json:"text"`
	Cursor int    `json:"cursor"`
}

// complete answers what can stand at the cursor of a text: {"text": …, "cursor": bytes}.
func (s *server) complete(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(w, r, maxStatementBody)
	if err != nil {
		fail(w, err)
		return
	}
	var in completeRequest
	if err := json.Unmarshal(body, &in); err != nil {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "the body is no JSON document of a text and a cursor: %v", err).
			WithHint(`send {"text": "COUNT cou", "cursor": 9}, the cursor counted in bytes`))
		return
	}
	if in.Cursor < 0 || in.Cursor > len(in.Text) {
		fail(w, diag.New(diag.Invalid, diag.Span{}, "the cursor %d is not in the text of %d bytes", in.Cursor, len(in.Text)).
			WithHint("the cursor is counted in bytes from 0"))
		return
	}
	writeJSON(w, http.StatusOK, s.session(r).Complete(r.Context(), r.URL.Query().Get("base"), in.Text, in.Cursor))
}

// Warning is a warning as it leaves by HTTP. Start and End are byte offsets in the statement.
type Warning struct {
	Message string      `json:"message"`
	Hint    string      `json:"hint,omitempty"`
	Start   int         `json:"start"`
	End     int         `json:"end"`
	Reason  diag.Reason `json:"reason,omitempty"`
	// Plain has the message and the hint for people who write no statements, if those have code.
	Plain  *plain.Words `json:"plain,omitempty"`
	Advice *diag.Advice `json:"advice,omitempty"`
}

func warningsOf(found []diag.Warning) []Warning {
	out := make([]Warning, len(found))
	for i, w := range found {
		out[i] = Warning{w.Msg, w.Hint, w.Span.Start, w.Span.End, w.Reason, plain.Of(w.Msg, w.Hint, w.Plain), adviceIfAny(w.Advice)}
	}
	return out
}

func adviceIfAny(a diag.Advice) *diag.Advice {
	if a.Statement == "" {
		return nil
	}
	return &a
}

// Warn says what is rarely meant in headers of their own, since not every form of answer has a place for it.
func (a *answer) Warn(found []diag.Warning) { warn(a.w, found) }

func warn(to http.ResponseWriter, found []diag.Warning) {
	for _, w := range found {
		to.Header().Add("Muster-Warning", warningText(w))
	}
}

func warningText(w diag.Warning) string {
	if w.Hint == "" {
		return headerText(w.Msg)
	}
	return headerText(w.Msg + "; " + w.Hint)
}

// checkRequest has a statement or a condition.
type checkRequest struct {
	asked
	Condition *string `json:"condition,omitempty"`
}

// checked has the forms of a text that parses, also if it has another error. Trees and sentences exist only in Muster's dialect.
type checked struct {
	Canonical string           `json:"canonical"`
	English   string           `json:"english,omitempty"`
	Error     *Problem         `json:"error"`
	OK        bool             `json:"ok"`
	ReadOnly  bool             `json:"read_only"`          // it changes nothing, and ends by itself
	Sentence  []english.Phrase `json:"sentence,omitempty"` // of a condition
	Tree      json.RawMessage  `json:"tree,omitempty"`
	Warnings  []Warning        `json:"warnings"`
}

// check answers what is wrong with the statement or condition in the body, which is not carried out.
func (s *server) check(w http.ResponseWriter, r *http.Request) {
	var in checkRequest
	err := in.read(w, r, &in)
	if err == nil && in.Condition != nil && in.Statement != "" {
		err = diag.New(diag.Invalid, diag.Span{}, "a request checks a statement or a condition, not both").WithHint("send one of them")
	}
	switch {
	case err != nil:
		fail(w, err)
	case in.Condition != nil:
		writeJSON(w, http.StatusOK, checkedCondition(s.session(r).CheckConditionIn(r.Context(), in.Base, *in.Condition, in.dialect)))
	default:
		writeJSON(w, http.StatusOK, checkedStatement(s.session(r).CheckIn(r.Context(), in.Base, in.Statement, in.dialect)))
	}
}

func checkedStatement(c api.Checked) checked {
	out := verdict(c)
	if c.Stmt != nil && c.Dialect == ast.Muster {
		out.English = english.Stmt(c.Flat)
		out.Tree, _ = tree.EncodeStmt(c.Stmt) // what the parser makes has a tree
	}
	return out
}

func checkedCondition(c api.Checked) checked {
	out := verdict(c)
	if count, ok := c.Stmt.(*ast.Count); ok && c.Dialect == ast.Muster {
		flat := c.Flat.(*ast.Count).Where
		out.English, out.Sentence = english.Condition(flat), english.Sentence(flat)
		out.Tree, _ = tree.Encode(count.Where) // what the parser makes has a tree
	}
	return out
}

func verdict(c api.Checked) checked {
	out := checked{OK: c.Err == nil, Canonical: c.Canonical, Warnings: warningsOf(c.Warnings), ReadOnly: c.Stmt != nil && ast.TraitsOf(c.Stmt).ReadOnly}
	if c.Err != nil {
		out.Error = new(ProblemOf(c.Err))
	}
	if known, ok := errors.AsType[*diag.Error](c.Err); ok && known.Text != "" {
		out.Error.Start, out.Error.End = &known.Span.Start, &known.Span.End
	}
	return out
}
