package muster

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

// scriptStatement is a statement of a script, as the server has split it.
type scriptStatement struct {
	Text         string
	Line, Column int
	Parameters   []string
	Use          string // the base of a USE
}

// Script runs statements that semicolons separate, up to the first that fails, and returns the result of each that has run.
// Nothing is run if one does not parse or lacks a value. USE holds to the end of the script. An *[Error] has its position in the script.
func (c *Client) Script(ctx context.Context, script string, params Named) ([]*Result, error) {
	split, err := c.call(ctx, &transport.Request{
		Method: http.MethodPost, Path: "/v1/split", Body: []byte(script), ContentType: "text/plain",
		Silence: c.options.Timeout, IsStatement: true, Repeatable: true,
	}, onlyReading)
	if err != nil {
		return nil, err
	}
	if err := checkValues(split.Statements, params); err != nil {
		return nil, err
	}
	base := c.options.Base
	var results []*Result
	for _, statement := range split.Statements {
		if statement.Use != "" {
			base = statement.Use
			results = append(results, &Result{})
			continue
		}
		own := Named{}
		for _, name := range statement.Parameters {
			own[name] = params[name]
		}
		result, err := c.query(ctx, base, statement.Text, []any{own})
		if err != nil {
			return results, statement.place(err)
		}
		results = append(results, result)
	}
	return results, nil
}

func checkValues(statements []scriptStatement, params Named) error {
	var missing []string
	for _, statement := range statements {
		for _, name := range statement.Parameters {
			if _, given := params[name]; !given {
				missing = append(missing, "$"+name)
			}
		}
	}
	if len(missing) == 0 {
		return nil
	}
	slices.Sort(missing)
	return &Error{Code: "INVALID", Message: "the script has no value for " + strings.Join(slices.Compact(missing), ", ") + "; nothing was run", Hint: "give each in params"}
}

// place moves the position of an error from the statement to the script. An error without one gets that of the statement.
func (s scriptStatement) place(err error) error {
	if said, ok := errors.AsType[*Error](err); ok {
		if said.Line <= 1 {
			said.Column = max(said.Column, 1) + s.Column - 1
		}
		said.Line = max(said.Line, 1) + s.Line - 1
	}
	return err
}
