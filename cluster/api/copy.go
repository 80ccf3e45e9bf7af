package api

import (
	"context"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// AdmitCopy calls run if the text is a COPY … FROM that the caller may run. A frontend calls it before it reads the file, so that it
// spends nothing on an unauthorised upload. The account is for the memory of reading the file, until run returns. The rows must be written
// by separate requests.
func (s *Session) AdmitCopy(ctx context.Context, base, text string, run func(*ast.CopyFrom, reserve.Account) error) error {
	checked, err := guarded(ctx, s, ingestRule, base, func(ctx context.Context) (Checked, error) {
		if _, err := s.node.Schema(base); err != nil {
			return Checked{}, err
		}
		c := s.Check(ctx, base, text)
		if _, isCopy := c.Stmt.(*ast.CopyFrom); !isCopy && (c.Stmt != nil || text == "") {
			return c, diag.New(diag.Invalid, diag.Span{}, "a file needs a statement COPY … FROM").WithHint("write it like COPY contacts FROM 'people.csv'")
		}
		if c.Err != nil {
			return c, c.Err
		}
		return c, nil
	})
	if err != nil {
		return err
	}
	// The load runs outside of guarded: each of its requests is authorised and audited by itself, and each block takes its own place.
	memory := s.node.NewUpload()
	defer memory.Close()
	stmt, _ := checked.Stmt.(*ast.CopyFrom)
	return run(stmt, memory)
}
