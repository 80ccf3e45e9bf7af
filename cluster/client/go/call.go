package muster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

const ndjson = "application/x-ndjson"

// effect is what a request does to the database.
type effect int

const (
	onlyReading effect = iota
	writing
	copying // its answer is lines of progress, and then one with the result
)

// answer has the members of all whole answers: of a statement, a script, a COPY, a batch, and of an error.
type answer struct {
	Columns []Column
	Rows    json.RawMessage // a number in the answer of a batch
	Stats   *struct{ Warnings []warning }

	Message  *string
	Secret   string
	Warnings []warning

	Statements []scriptStatement
	Result     *Copied

	batchReport
	Rejected *int
	Errors   []struct {
		Line           int
		Column, Reason string
	}

	Error *Error
}

type warning struct{ Message string }

// call returns the whole answer of a request, which it sends as often as is safe.
func (c *Client) call(ctx context.Context, r *transport.Request, does effect) (whole *answer, _ error) {
	if does != onlyReading {
		defer c.session.noteWrite(does)
	}
	err := c.transport.Call(ctx, r, func(a *transport.Attempt) (err error) {
		defer a.Close()
		if does == copying && a.Response.StatusCode == http.StatusOK {
			whole, err = readCopied(a)
		} else {
			whole, err = readAnswer(a, r.Key != "")
		}
		c.session.join(a.Response.Trailer.Get(sessionHeader))
		return err
	})
	said := asError(err)
	if said == nil {
		return whole, err
	}
	if does != onlyReading && r.Uncertain != nil {
		said.Reason, said.Hint = transport.OutcomeUnknown, cmp.Or(said.Hint, "the write may have taken effect; look before you send it again")
	}
	return nil, said
}

// readDocument returns an empty answer unless the body is one whole object.
func readDocument(a *transport.Attempt) *answer {
	var whole answer
	if body, err := io.ReadAll(a); err != nil || json.Unmarshal(body, &whole) != nil {
		return &answer{}
	}
	return &whole
}

func readAnswer(a *transport.Attempt, hasKey bool) (*answer, error) {
	status := a.Response.StatusCode
	if status == http.StatusOK && a.Response.Header.Get("Content-Type") == ndjson {
		return nil, &Error{Code: "INVALID", Message: "the answer of a WATCH has no end", Hint: "call Watch in place of Query"}
	}
	whole, incomplete := readDocument(a), &Error{Code: codeIncomplete, Message: "the answer lacks its end", Status: status}
	switch {
	case status != http.StatusOK && status != http.StatusUnprocessableEntity || whole.Error != nil:
		return nil, refusal(a, whole.Error)
	case whole.Stats != nil || whole.Message != nil || whole.Rejected != nil || whole.Statements != nil:
		return whole, nil
	case hasKey:
		return nil, &transport.Failure{Err: incomplete}
	}
	incomplete.Hint = "the connection broke, or the statement failed after its first rows"
	return nil, incomplete
}

// refusal returns the error of an answer. said is the one in its body, or nil.
func refusal(a *transport.Attempt, said *Error) error {
	status := a.Response.StatusCode
	if said != nil && said.Code != "" {
		said.Status = status
		return a.Refusal(said, said.Code, said.Reason)
	}
	ofProxy := &Error{Code: codeBadAnswer, Message: fmt.Sprintf("the status is %d, and the answer is not Muster's", status), Status: status}
	if a.IsTemporary() {
		ofProxy.Code = codeUnavailable
	} else if status >= http.StatusMultipleChoices && status < http.StatusBadRequest {
		ofProxy.Hint = "redirects are not followed; give the address that it leads to"
	}
	return a.Refusal(ofProxy, "", "")
}
